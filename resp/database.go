package resp

import (
	"slices"
	"sync"

	"shoal/internal/types"
	"shoal/internal/wire"
	"shoal/ring"
)

// Databases 1 to 15 are one slot each, so that whatever is done to several of their keys is one operation (see
// ring.InDatabase). Commands are planned as if there was one database. Operations name the stored key, and the keys
// among their arguments as the client does (see types.Space), so that no reply has to be translated but those that list
// keys of the cluster.

// DB is the connection's database.
func (c *Conn) DB() int { return int(c.db.Load()) }

// stored is the name under which a key of the connection's database is stored.
func (c *Conn) stored(key []byte) []byte {
	if c.db.Load() == 0 {
		return key
	}
	return ring.InDatabase(c.DB(), key)
}

// strays reports whether a command of database 0 names a key that is stored as one of another database would be.
func (c *Conn) strays(cmd *Command, args [][]byte) bool {
	switch {
	case c.db.Load() != 0 || cmd.FirstKey == 0 && cmd.Data == nil:
		return false
	case cmd.Run == nil && cmd.Data.Join == types.Single:
		return foreign(args[cmd.FirstKey])
	}
	return slices.ContainsFunc(args, foreign) && slices.ContainsFunc(cmd.keysOf(args), foreign)
}

func foreign(key []byte) bool {
	if len(key) < 2 || key[0] != '{' || key[1] != 0xff {
		return false
	}
	db, _ := ring.DatabaseOf(key)
	return db != 0
}

// parseDB reads the number of a database.
func parseDB(arg []byte) (db int, errText string) {
	n, ok := types.ParseInt(arg)
	switch {
	case !ok:
		return 0, errNotInteger
	case n < 0 || n >= ring.Databases:
		return 0, errDBIndex
	}
	return int(n), ""
}

func runSelect(c *Conn, args [][]byte, w *Writer) {
	db, errText := parseDB(args[1])
	if errText != "" {
		w.Error(errText)
		return
	}
	c.db.Store(int32(db))
	w.OK()
}

// runMove is MOVE key db.
func runMove(c *Conn, args [][]byte, w *Writer) {
	db, errText := parseDB(args[2])
	if errText == "" && db == c.DB() {
		errText = errSameObject
	}
	if errText != "" {
		w.Error(errText)
		return
	}
	r := c.carry(carriage{
		from: c.stored(args[1]), to: ring.InDatabase(db, args[1]), leaves: "gmove_from", comes: "gmove_to", isNew: true,
	})
	if r.Err == errNoSuchKey {
		r = wire.Result{Form: types.Int}
	}
	writeResult(w, &r)
}

// together runs and answers a command that there is for each of its keys, such as MSET, where all keys are of one slot:
// as one operation.
func (c *Conn) together(cmd *Command, args [][]byte, w *Writer) {
	session := c.session()
	p, errText := session.Plan(cmd.Data, args)
	if errText != "" {
		w.Error(errText)
		return
	}
	all, t := c.run(session.Atomic(&p)), tally{join: cmd.Data.Join}
	for range p.Len() {
		one := all.CutReply()
		t.add(&one)
	}
	t.write(w)
}

// flushDatabase drops all keys of the connection's database, and no others. Partitions that have no other database are
// flushed. Where there are two, keys are removed one by one.
func (c *Conn) flushDatabase() wire.Result {
	m := c.Backend().Ring()
	if m == nil {
		return wire.Result{Status: wire.Loading}
	}
	if db := c.DB(); db > 0 {
		slot := ring.SlotOfDatabase(db)
		return c.empty(db, ring.CursorAt(slot), ring.CursorAt(slot+1))
	}
	var shared []ring.Partition
	for db := 1; db < ring.Databases; db++ {
		if p := m.PartitionOfSlot(ring.SlotOfDatabase(db)); !slices.Contains(shared, p) {
			shared = append(shared, p)
		}
	}
	results := make([]wire.Result, 1+len(shared))
	var all sync.WaitGroup
	all.Go(func() { results[0] = c.Backend().Flush(shared) })
	for i, p := range shared {
		first, last := m.SlotRange(p)
		all.Go(func() { results[1+i] = c.empty(0, ring.CursorAt(first), ring.CursorAt(last+1)) })
	}
	all.Wait()
	for _, r := range results {
		if r.Status != wire.OK {
			return r
		}
	}
	return wire.Result{}
}

// empty removes the keys of a database that are in a part of all keys' order.
func (c *Conn) empty(db int, from, to ring.Cursor) wire.Result {
	for from < to {
		page, r := c.Backend().List(from, to, scanMost)
		if r.Status != wire.OK {
			return r
		}
		from = page.Next
		ops := make([]wire.Op, 0, len(page.Keys))
		for _, k := range page.Keys {
			if is, _ := ring.DatabaseOf(k.Name); is == db {
				ops = append(ops, wire.Op{Code: types.Drop, Key: k.Name})
			}
		}
		for some := range slices.Chunk(ops, batchOps) {
			res := make([]wire.Result, len(some))
			c.Backend().Exec(some, res)
			for _, r := range res {
				if r.Status != wire.OK {
					return r
				}
			}
		}
	}
	return wire.Result{}
}
