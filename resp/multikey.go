package resp

import (
	"bytes"

	"shoal/internal/types"
	"shoal/internal/wire"
	"shoal/resp/plan"
	"shoal/ring"
)

// runMultiKey runs a multi-key command (types.Command.Across). It cannot join a batch, because any of its keys may be
// in that batch.
func runMultiKey(s *Server, c *Conn, args [][]byte, w *Writer) {
	cmd := s.Commands().Lookup(args[0]).Data
	if _, errText := c.session().Plan(cmd, args); errText != "" {
		w.Error(errText)
		return
	}
	r := execMultiKey(c, cmd, args)
	writeResult(w, &r)
}

// execMultiKey executes a multi-key command: as one operation if its keys are in one slot, and otherwise in several
// steps. A command that pops from the first non-empty key then tries the keys in order.
func execMultiKey(c *Conn, cmd *types.Command, args [][]byte) (r wire.Result) {
	if c.session().OneOperation(cmd, args) {
		r = execInSlot(c, cmd, args)
		// On CROSSSLOT it has computed a key in another slot, and has written nothing.
		if r.Status != wire.Failed || r.Err != types.ErrCrossSlot {
			return r
		}
	}
	steps, errText := plan.NewCrossSlot(cmd, args)
	switch cross := crossSlotCommands[cmd.Name]; {
	case errText != "":
		return wire.Result{Status: wire.Failed, Err: errText}
	case steps != nil:
		return execSteps(c, steps, types.ClassOf(cmd.Code, args[1:]), cmd.Keys.Of(args))
	case cross != nil:
		return cross(c, cmd, args)
	case !cmd.Code.Write():
		return execOnCopies(c, cmd, args)
	case cmd.Flags&types.Stores != 0:
		return execStoring(c, cmd, args)
	case cmd.Wait == nil:
		return wire.Result{Status: wire.Failed, Err: errCrossSlot}
	}
	what := cmd.Wait(args[1:], nil)
	return popFirst(c, cmd.Code, what.Keys, what.RetryArgs)
}

// popFirst runs a command on one key after another, until it pops something or fails.
func popFirst(c *Conn, code types.Code, keys [][]byte, argsFor func(key []byte) [][]byte) (r wire.Result) {
	for _, key := range keys {
		if r = c.execOnKey(code, key, argsFor(key)...); !r.Missed() {
			break
		}
	}
	return r
}

// takeFirst runs LMPOP or ZMPOP on keys in different slots.
func takeFirst(c *Conn, cmd *types.Command, args [][]byte) wire.Result {
	keys, argsFor := types.SplitTake(args[1:])
	return popFirst(c, cmd.Code, keys, argsFor)
}

// crossSlotCommands are the writes that have their own implementation for keys in different slots. A renamed value
// is read, written, and then removed as far as it was read. A node failure in between can leave it under both names,
// but cannot lose it.
var crossSlotCommands = map[string]func(c *Conn, cmd *types.Command, args [][]byte) wire.Result{
	"rename": func(c *Conn, _ *types.Command, args [][]byte) wire.Result {
		r := transferValue(c, transfer{
			from: args[1], to: args[2], removeEvent: "grename_from", storeEvent: "grename_to",
		})
		if r.Status == wire.OK {
			r.Form = types.OK
		}
		return r
	},
	"renamenx": func(c *Conn, _ *types.Command, args [][]byte) wire.Result {
		return transferValue(c, transfer{
			from: args[1], to: args[2], removeEvent: "grename_from", storeEvent: "grename_to", onlyIfAbsent: true,
		})
	},
	"copy": func(c *Conn, _ *types.Command, args [][]byte) wire.Result {
		replace, db, errText := types.CopyOptions(args[1:])
		if errText != "" {
			return wire.Result{Status: wire.Failed, Err: errText}
		}
		if db < 0 {
			db = c.DB()
		}
		if db == 0 && isReservedKey(args[2]) {
			return wire.Result{Status: wire.Failed, Err: types.ErrForeignKey}
		}
		r := transferValue(c, transfer{
			from: c.storedKey(args[1]), to: ring.InDatabase(db, args[2]), storeEvent: "gcopy_to",
			onlyIfAbsent: !replace,
		})
		if r.Err == errNoSuchKey {
			return wire.Result{Form: types.Int}
		}
		return r
	},
	"xreadgroup": readGroups,
	"lmpop":      takeFirst,
	"zmpop":      takeFirst,
}

// readGroups runs XREADGROUP on streams in different slots, one stream at a time.
func readGroups(c *Conn, cmd *types.Command, args [][]byte) wire.Result {
	return readGroupsBeside(c, cmd, args, nil, nil)
}

// readGroupsBeside is readGroups after the stream key has delivered the entries of reply, unless that is nil.
func readGroupsBeside(c *Conn, cmd *types.Command, args [][]byte, key, reply []byte) wire.Result {
	var all types.Streams
	taken := reply != nil // entries were delivered that a retry would not return
	for call := range types.EachStream(args[1:]) {
		if reply != nil && bytes.Equal(call[len(call)-2], key) {
			all.Add(reply)
			reply = nil
			continue
		}
		if all.Full() && taken {
			continue // the remaining streams keep their entries for the next call
		}
		if all.Full() {
			return wire.Reply(types.Reply{Form: types.Error, Err: types.ErrReplyTooLarge})
		}
		r := execInSlot(c, cmd, append(args[:1:1], call...))
		if r.Status != wire.OK {
			if taken && r.Status != wire.Uncertain {
				continue // return the delivered entries; a later call reports the error
			}
			return r // entries delivered so far stay pending
		}
		taken = taken || !r.Missed() && string(call[len(call)-1]) == ">"
		all.Add(r.Value)
	}
	return wire.Reply(all.Reply())
}

// transfer describes a copy or move of a value from one stored key to another.
type transfer struct {
	from, to                []byte
	removeEvent, storeEvent string // see types.Leave; without removeEvent the source is kept
	onlyIfAbsent            bool   // do not overwrite the destination
}

// transferValue returns 1, or 0 if the destination exists and must not be overwritten.
func transferValue(c *Conn, x transfer) wire.Result {
	if db, _ := ring.DatabaseOf(x.from); x.removeEvent != "" && isFrozenFor(c, ring.OneDatabase(db)) {
		return wire.Result{Status: wire.Failed, Err: types.ErrImporting}
	}
	var locks wire.LockSet
	lockKey(&locks, c.strong, x.to, wire.LockExclusive)
	if x.removeEvent == "" {
		lockKey(&locks, c.strong, x.from, wire.LockShared)
	} else {
		lockSource(&locks, x.from)
	}
	if len(locks) == 0 {
		return transferLocked(c, x)
	}
	class := types.Local
	if x.onlyIfAbsent {
		class = types.OnlyHome
	}
	return c.withLocks(&locks, c.sites.ClassOn(class, x.from, x.to), func() wire.Result { return transferLocked(c, x) })
}

func transferLocked(c *Conn, x transfer) wire.Result {
	purpose := types.ForCopy
	if x.removeEvent != "" {
		purpose = types.WithCounts
	}
	r := c.execOnKey(types.Fetch, x.from, purpose)
	if r.Status != wire.OK {
		return r
	}
	counts, rest := types.FetchedCounts(r.Value)
	contents, context, ok := types.Fetched(rest)
	if !ok {
		return wire.Result{Status: wire.Failed, Err: errNoSuchKey}
	}
	place := [][]byte{contents, []byte(x.storeEvent)}
	if x.onlyIfAbsent {
		place = append(place, []byte("new"))
	}
	if r = c.execOnKey(types.Place, x.to, place...); r.Status != wire.OK || r.Int == 0 || x.removeEvent == "" {
		return r
	}
	c.beforeRemoval(x.to, x.from)
	if left := c.execOnKey(types.Leave, x.from, context, []byte(x.removeEvent), counts); left.Status != wire.OK {
		return wire.Result{
			Status: wire.Uncertain,
			Err: "UNCERTAIN the destination key was written, but the source key may still exist: " +
				errOfResult(&left),
		}
	}
	return r
}

// execInSlot executes a multi-key command whose keys are in one slot.
func execInSlot(c *Conn, cmd *types.Command, args [][]byte) wire.Result {
	session := c.session()
	p, errText := session.Plan(cmd, args)
	if errText != "" {
		return wire.Result{Status: wire.Failed, Err: errText}
	}
	return c.execOne(session.Op(&p, 0))
}
