package resp

import (
	"sync/atomic"

	"shoal/internal/types"
	"shoal/internal/wire"
	"shoal/resp/plan"
	"shoal/ring"
)

// heldLocks is the locks of a connection's running command.
type heldLocks struct {
	token    uint64      // see wire.OpLock; 0: none, or they are in parts
	parts    *plan.Locks // nil unless they are
	borrowed bool        // a command uses the locks of its transaction, and must not release them

	issued *atomic.Uint64 // the server's count of tokens for parts
}

// firstPartsToken keeps those tokens apart from the ones that a coordinator issues.
const firstPartsToken = 1 << 56

func (h *heldLocks) held() bool { return h.token != 0 || h.parts != nil }

// mark lets operations pass the locks.
func (h *heldLocks) mark(ops []wire.Op) {
	for i := range ops {
		op := &ops[i]
		op.Lock, op.Unlock = h.token, op.Unlock && !h.borrowed
		if h.parts != nil && op.Code.Keyed() {
			op.Lock = h.parts.TokenAt(ring.SlotOf(op.Key))
		} else if h.parts != nil {
			op.Lock = h.parts.TokenAt(op.Slot)
		}
	}
}

// withLocks calls run while the connection holds the locks, which its operations then pass. If they are not granted in
// time, it returns the refusal instead. run must be safe without them: see coord.lockAcquirer. Within a transaction
// that holds its locks already, it only calls run.
func (c *Conn) withLocks(locks *wire.LockSet, class types.Class, run func() wire.Result) wire.Result {
	if c.locks.held() {
		defer func(was bool) { c.locks.borrowed = was }(c.locks.borrowed)
		c.locks.borrowed = true
		return run()
	}
	if r := c.lock(*locks, class); r.Status != wire.OK {
		return r
	}
	r := run()
	c.unlock()
	return r
}

// lock waits for the locks, in the site that the class decides. Conn.exec adds their token to every operation until
// unlock. It begins again if the number of spans changes meanwhile, because that decides the order of the locks.
func (c *Conn) lock(locks wire.LockSet, class types.Class) (r wire.Result) {
	for again := true; again; {
		if spans := c.backend.LockSpans(); spans > 1 {
			r, again = c.lockParts(locks, class, spans)
		} else {
			r, again = c.lockWhole(locks, class)
		}
	}
	return r
}

func (c *Conn) lockWhole(locks wire.LockSet, class types.Class) (r wire.Result, again bool) {
	r = c.execOne(locks.OpOfClass(class))
	if r.Status != wire.OK {
		return r, false
	}
	c.locks.token = uint64(r.Int)
	return r, r.Form == types.Null
}

func (c *Conn) lockParts(locks wire.LockSet, class types.Class, spans int) (r wire.Result, again bool) {
	token := wire.LockToken(c.backend.Self(), firstPartsToken+c.locks.issued.Add(1), 0)
	parts := plan.NewLocks(locks, class, token, spans)
	for ops := parts.Next(); len(ops) > 0; ops = parts.Next() {
		results := make([]wire.Result, len(ops))
		c.send(ops, results)
		parts.Took(results)
		if again = parts.Yields() && c.backend.LockSpans() != spans; again {
			break
		}
	}
	c.locks.parts = parts
	if again || parts.Refusal().Status != wire.OK {
		c.unlock()
	}
	return parts.Refusal(), again
}

// unlock releases the connection's locks, if it has any.
func (c *Conn) unlock() {
	if c.locks.parts != nil {
		ops := c.locks.parts.Release()
		c.send(ops, make([]wire.Result, len(ops)))
		c.locks.parts = nil
	}
	if c.locks.token != 0 {
		c.execOne(wire.Op{Code: wire.OpUnlock})
		c.locks.token = 0
	}
}

// lockKey adds the lock of a stored key, unless it is in a strong database, whose operations wait for no locks.
func lockKey(locks *wire.LockSet, strong ring.DatabaseSet, key []byte, mode wire.LockMode) {
	if !strong.HasKey(key) {
		locks.Key(key, mode)
	}
}

// lockSource adds the lock of a stored key that is moved away. In a strong database it excludes only other moves, each
// of which would otherwise copy the value.
func lockSource(locks *wire.LockSet, key []byte) { locks.Key(key, wire.LockExclusive) }

// eachKeyed calls f for the queued commands on keys from index first on, each with the session that it will have.
func (t *transaction) eachKeyed(session plan.Session, first int, f func(plan.Session, *Command, [][]byte)) {
	i := 0
	for cmd, args := range t.commands {
		i++
		if i <= first {
			continue
		}
		if cmd.Name == "select" {
			if db, errText := parseDB(args[1]); errText == "" {
				session.DB = db
			}
		} else if cmd.Data != nil || cmd.Flags&(FlagWrite|FlagReadonly) != 0 {
			f(session, cmd, args)
		}
	}
}

// addLocks adds the locks for the queued commands from index first on, which have not been planned yet.
func (t *transaction) addLocks(locks *wire.LockSet, session plan.Session, strong ring.DatabaseSet, first int) {
	t.eachKeyed(session, first, func(session plan.Session, cmd *Command, args [][]byte) {
		mode := wire.LockShared
		if cmd.mayWrite() {
			mode = wire.LockExclusive
		}
		addCommandLocks(locks, session, strong, cmd, args, mode)
	})
}

func addCommandLocks(
	locks *wire.LockSet, session plan.Session, strong ring.DatabaseSet, cmd *Command, args [][]byte, mode wire.LockMode,
) {
	script := cmd.Data != nil && cmd.Data.Help.Group == groupScripting
	if script && strong.Has(session.DB) {
		return
	}
	if script && session.DB > 0 {
		locks.Slot(ring.SlotOfDatabase(session.DB), mode)
		return
	}
	for _, key := range cmd.keysOf(args) {
		if script { // it may compute other keys of the slot
			locks.Slot(ring.SlotOf(key), mode)
		} else {
			lockKey(locks, strong, session.Key(key), mode)
		}
	}
	if key := otherDatabaseKey(cmd, args); key != nil {
		lockKey(locks, strong, key, mode)
	}
	if cmd.Name == "move" && strong.Has(session.DB) {
		lockSource(locks, session.Key(args[1]))
	}
}

// otherDatabaseKey returns the stored key that MOVE or COPY writes in a database that the call names, or nil.
func otherDatabaseKey(cmd *Command, args [][]byte) []byte {
	switch cmd.Name {
	case "move":
		if db, errText := parseDB(args[2]); errText == "" {
			return ring.InDatabase(db, args[1])
		}
	case "copy":
		if _, db, errText := types.CopyOptions(args[1:]); errText == "" && db >= 0 {
			return ring.InDatabase(db, args[2])
		}
	}
	return nil
}
