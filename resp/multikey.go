package resp

import (
	"shoal/internal/types"
	"shoal/internal/wire"
	"shoal/ring"
)

// A command on several keys (types.Command.Across) is one operation where they are of one slot. It runs at its place
// between batches, since each of its keys may be among theirs.

func runMultiKey(s *Server, c *Conn, args [][]byte, w *Writer) {
	cmd := s.Commands().Lookup(args[0]).Data
	if _, errText := c.session().Plan(cmd, args); errText != "" {
		w.Error(errText)
		return
	}
	r := execMultiKey(c, cmd, args)
	writeResult(w, &r)
}

// across runs a command on several keys. One that takes from the first key that has something asks keys of several
// slots one after the other.
func execMultiKey(c *Conn, cmd *types.Command, args [][]byte) (r wire.Result) {
	if c.session().OneSlot(cmd, args) {
		r = execInSlot(c, cmd, args)
		// else it has computed a key of another slot, and has written nothing
		if r.Status != wire.Failed || r.Err != errCrossSlot {
			return r
		}
	}
	switch cross := crossSlotCommands[cmd.Name]; {
	case cross != nil:
		return cross(c, cmd, args)
	case !cmd.Code.Write() || cmd.Flags&types.Stores != 0:
		return execOnCopies(c, cmd, args)
	case cmd.Wait == nil:
		return wire.Result{Status: wire.Failed, Err: errCrossSlot}
	}
	what := cmd.Wait(args[1:], nil)
	for _, key := range what.Keys {
		if r = c.execOnKey(cmd.Code, key, what.Again(key)...); !r.Missed() {
			break
		}
	}
	return r
}

// crossSlotCommands has the commands that can do with keys of different slots, where they are not atomic: the value is
// read, then written, then removed as far as it was read. So it may be there twice when a node is lost in between, and
// is never lost.
var crossSlotCommands = map[string]func(c *Conn, cmd *types.Command, args [][]byte) wire.Result{
	"rename": func(c *Conn, _ *types.Command, args [][]byte) wire.Result {
		r := transferValue(c, transfer{from: args[1], to: args[2], leaves: "grename_from", comes: "grename_to"})
		if r.Status == wire.OK {
			r.Form = types.OK
		}
		return r
	},
	"renamenx": func(c *Conn, _ *types.Command, args [][]byte) wire.Result {
		return transferValue(c, transfer{from: args[1], to: args[2], leaves: "grename_from", comes: "grename_to", isNew: true})
	},
	"copy": func(c *Conn, _ *types.Command, args [][]byte) wire.Result {
		replace, db, errText := types.CopyOptions(args[1:])
		if errText != "" {
			return wire.Result{Status: wire.Failed, Err: errText}
		}
		if db < 0 {
			db = c.DB()
		}
		r := transferValue(c, transfer{
			from: c.storedKey(args[1]), to: ring.InDatabase(db, args[2]), comes: "gcopy_to", isNew: !replace,
		})
		if r.Err == errNoSuchKey {
			return wire.Result{Form: types.Int}
		}
		return r
	},
	"xreadgroup": readGroups,
}

// readGroups reads streams of different slots one after the other.
func readGroups(c *Conn, cmd *types.Command, args [][]byte) wire.Result {
	var all types.Streams
	taken := false // entries, which the same call would not be given again
	for call := range types.EachStream(args[1:]) {
		if all.Full() && taken {
			break // the remaining streams keep their entries for the next call
		}
		if all.Full() {
			return wire.Reply(types.Reply{Form: types.Error, Err: types.ErrReplyTooLarge})
		}
		r := execInSlot(c, cmd, append(args[:1:1], call...))
		if r.Status != wire.OK {
			if taken && r.Status != wire.Uncertain {
				continue // they are answered, and a call that takes nothing says it
			}
			return r // what was given before stays pending
		}
		taken = taken || !r.Missed() && string(call[len(call)-1]) == ">"
		all.Add(r.Value)
	}
	return wire.Reply(all.Reply())
}

// transfer is what one stored key holds on its way to another one.
type transfer struct {
	from, to      []byte
	leaves, comes string // events in short, see types.Leave. The value stays where it was if it does not leave
	isNew         bool   // it goes only to a key that does not exist
}

// carry answers 1, or 0 where the name is taken.
func transferValue(c *Conn, x transfer) wire.Result {
	r := c.execOnKey(types.Fetch, x.from, types.WithCounts)
	if r.Status != wire.OK {
		return r
	}
	counts, rest := types.FetchedCounts(r.Value)
	contents, context, ok := types.Fetched(rest)
	if !ok {
		return wire.Result{Status: wire.Failed, Err: errNoSuchKey}
	}
	place := [][]byte{contents, []byte(x.comes)}
	if x.isNew {
		place = append(place, []byte("new"))
	}
	if r = c.execOnKey(types.Place, x.to, place...); r.Status != wire.OK || r.Int == 0 || x.leaves == "" {
		return r
	}
	if left := c.execOnKey(types.Leave, x.from, context, []byte(x.leaves), counts); left.Status != wire.OK {
		return wire.Result{
			Status: wire.Failed,
			Err:    "UNCERTAIN the value has its new name, and may have the old one, too: " + errOfResult(&left),
		}
	}
	return r
}

// runInSlot executes a multi-key command whose keys are in one slot.
func execInSlot(c *Conn, cmd *types.Command, args [][]byte) wire.Result {
	session := c.session()
	p, errText := session.Plan(cmd, args)
	if errText != "" {
		return wire.Result{Status: wire.Failed, Err: errText}
	}
	return c.execOne(session.Op(&p, 0))
}
