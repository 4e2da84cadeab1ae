package resp

import (
	"time"

	"shoal/internal/causal"
	"shoal/internal/pubsub"
	"shoal/internal/script"
	"shoal/internal/types"
	"shoal/internal/wire"
	"shoal/resp/plan"
	"shoal/ring"
)

// A script that runs too long for a coordinator runs on the client's node, on copies of its keys. Its writes are then
// applied as one operation if no key has changed, as with WATCH, MULTI and EXEC. Otherwise the script runs again. The
// same applies to a transaction that contains such a script.

const maxLongAttempts = 5

// longLimits are the limits of a long-running script. Its time limit is in runningScript.
var longLimits = script.Limits{Steps: 1 << 40, Bytes: 256 << 20}

// isTooLong reports whether a coordinator has abandoned an operation, without writing anything, because a script in it
// ran too long.
func isTooLong(r *wire.Result) bool { return r.Status == wire.Failed && r.Err == types.ErrLongScript }

// copied is a copy of a key, with the version that it had.
type copied struct {
	key, version []byte
	row          causal.Row
}

// longRun executes operations of one slot on copies of their keys.
type longRun struct {
	backend Backend
	now     func() time.Time
	publish func(pubsub.Message) int

	ops     []wire.Op
	joined  bool // the result is that of a types.Group
	watched []plan.WatchedKey
	scripts *script.Evaluator

	space   *types.Space
	keys    []copied
	failed  wire.Result // of the last key that could not be copied
	wrote   []wire.Op
	running []wire.Op // writes of the current operation
	random  bool      // a write was random, so replaying it could have another effect
}

// runLong executes operations that failed with isTooLong. command is what FUNCTION STATS shows meanwhile.
func runLong(s *Server, r *longRun, command [][]byte) wire.Result {
	known := s.opts.Scripts
	defer known.turn(s.clients.stop)()
	name, function := r.name()
	running := known.begin(name, function, command, s.Settings())
	defer known.end(running)
	m := known.machine()
	defer known.giveBack(m)
	r.backend, r.now, r.publish = s.opts.Backend, s.opts.Now, s.Publish
	r.scripts = &script.Evaluator{
		Compile: known.Compile, Machine: m, Limits: longLimits, Full: s.fullAt,
		Stop:    func(*script.Run) func() error { return running.stop },
		Forbids: s.ForbidsScript, BuiltinName: s.Commands().BuiltinName,
		Wrote: func(code types.Code, key []byte, args [][]byte) {
			r.running = append(r.running, wire.Op{
				Code: code, Key: ring.InDatabase(r.space.Database(), key), Args: args,
			})
		},
	}
	for range maxLongAttempts {
		if result, done := r.onCopies(); done {
			return result
		}
	}
	return wire.Result{Status: wire.TryAgain,
		Err: "other clients changed the script's keys during each attempt to run it"}
}

// name returns the name of the first function or the SHA1 of the first script.
func (r *longRun) name() (name string, function bool) {
	for _, op := range r.ops {
		switch code := op.Code; code {
		case evalCodes[false][0], evalCodes[false][1]:
			return script.SHA(script.DecodeSource(op.Args[0]).Code), false
		case evalCodes[true][0], evalCodes[true][1]:
			return string(op.Args[1]), true
		}
	}
	return "", false
}

// onCopies makes one attempt. done is false if a key has changed in the meantime.
func (r *longRun) onCopies() (result wire.Result, done bool) {
	now := r.now().UnixMilli()
	space := &types.Space{Rules: &types.Rules{Siblings: 100, Scripts: r.scripts}}
	space.Begin(ring.SlotOf(r.ops[0].Key), types.Snapshot{
		Now: now, HLC: uint64(now) << 16, Last: causal.Dot{Actor: 2}, Clock: new(causal.Clock),
	})
	space.Row = r.copied
	r.space, r.keys, r.wrote, r.random, r.failed = space, r.keys[:0], r.wrote[:0], false, wire.Result{}
	result = r.run(space)
	switch {
	case r.failed.Status != wire.OK:
		return r.failed, true
	case r.random:
		return wire.Result{
			Status: wire.Failed, Err: "ERR a long-running script cannot use random writes such as SPOP",
		}, true
	case len(r.keys) == 0 || len(r.keys) == 1 && len(r.wrote) == 0 && r.watched == nil:
		r.publishAll(space.Events)
		return result, true
	}
	var writes types.Group
	for _, k := range r.watched {
		writes.Unless(k.Key, k.Version)
	}
	for _, k := range r.keys {
		writes.Unless(k.key, k.version)
	}
	if space.Conditional && len(r.wrote) > 0 {
		writes.MakeConditional(r.keys[0].key)
	}
	for _, op := range r.wrote {
		writes.Add(op.Code, op.Key, op.Args)
	}
	res := make([]wire.Result, 1)
	r.backend.Exec([]wire.Op{{Code: writes.Code, Key: r.ops[0].Key, Args: writes.Args}}, res)
	switch {
	case res[0].Status != wire.OK:
		return res[0], true
	case res[0].Form == types.Null && r.changed():
		return res[0], true
	case res[0].Form == types.Null:
		return result, false
	}
	r.publishAll(space.Events)
	return result, true
}

// copied fetches the row of a key when the script first uses it.
func (r *longRun) copied(key []byte) (causal.Row, bool) {
	k, failed := r.copyOf(key)
	if failed.Status != wire.OK {
		r.failed = failed
		return k.row, false
	}
	r.keys = append(r.keys, k)
	return k.row, true
}

// run executes the operations on the copies, and collects their writes.
func (r *longRun) run(space *types.Space) wire.Result {
	var replies []byte
	for i := range r.ops {
		op := &r.ops[i]
		r.running = r.running[:0]
		reply := space.Do(op.Code, space.Enter(op.Key), op.Args)
		switch scripted := op.Code.Command().Help.Group == groupScripting; {
		case scripted && r.scripts.Ended:
			r.running = nil
		case !scripted && op.Code.Write() && reply.Form != types.Error:
			r.running = append(r.running, *op)
		}
		for _, w := range r.running {
			r.random = r.random || w.Code.Command().Flags&types.Random != 0
		}
		r.wrote = append(r.wrote, r.running...)
		if !r.joined {
			return wire.Reply(reply)
		}
		replies = reply.Append(replies)
	}
	return wire.Result{Form: types.Raw, Value: replies}
}

// changed reports whether a key that the client watches has changed.
func (r *longRun) changed() bool {
	if len(r.watched) == 0 {
		return false
	}
	var g types.Group
	for _, k := range r.watched {
		g.Unless(k.Key, k.Version)
	}
	res := make([]wire.Result, 1)
	r.backend.Exec([]wire.Op{{Code: g.Code, Key: r.watched[0].Key, Args: g.Args}}, res)
	return res[0].Status == wire.OK && res[0].Form == types.Null
}

// publishAll sends the messages that a script has published. Keyspace notifications come from the coordinator instead.
func (r *longRun) publishAll(events []types.KeyEvent) {
	for _, e := range events {
		if e.Class == types.Published {
			r.publish(pubsub.Message{Channel: []byte(e.Name), Body: e.Key})
		}
	}
}

// copyOf reads a key's version and then its value.
func (r *longRun) copyOf(key []byte) (k copied, failed wire.Result) {
	for _, code := range []types.Code{types.Watch, types.Fetch} {
		res := make([]wire.Result, 1)
		r.backend.Exec([]wire.Op{{Code: code, Key: key}}, res)
		switch {
		case res[0].Status != wire.OK:
			return k, res[0]
		case code == types.Watch:
			k = copied{key: key, version: res[0].Value}
		case res[0].Form != types.Null:
			contents, _, ok := types.Fetched(res[0].Value)
			row, err := causal.DecodeRow(contents)
			if !ok || err != nil {
				return k, unreadableCopy
			}
			k.row = row
		}
	}
	return k, wire.Result{}
}
