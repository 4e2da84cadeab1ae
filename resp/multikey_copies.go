package resp

import (
	"bytes"
	"slices"

	"shoal/internal/types"
	"shoal/internal/wire"
)

// A command that reads keys of several slots runs on copies of them. Each key is read or written separately, so the
// command does not see a snapshot.

// maxCopyRounds limits how often a command may ask for further keys whose names it computes from values.
const maxCopyRounds = 4

// maxVisitBytes limits the copies that are sent to the coordinator of a large key, because they delay that node.
const maxVisitBytes = 4 << 20

// keyCopies are keys, each with the reply of types.Fetch.
type keyCopies struct {
	keys, answers [][]byte
}

func (x *keyCopies) add(key, answer []byte) {
	x.keys, x.answers = append(x.keys, key), append(x.answers, answer)
}

func (x *keyCopies) size() (n int) {
	for i := range x.keys {
		n += len(x.keys[i]) + len(x.answers[i])
	}
	return n
}

func distinct(keys [][]byte) [][]byte {
	keys = slices.Clone(keys)
	slices.SortFunc(keys, bytes.Compare)
	return slices.CompactFunc(keys, bytes.Equal)
}

var unreadableCopy = wire.Result{Status: wire.Failed, Err: types.ErrContents}

func execOnCopies(c *Conn, cmd *types.Command, args [][]byte) wire.Result {
	before := c.memory.batch
	defer func() { c.memory.batch = before; c.memory.settle() }()
	have := keyCopies{}
	wanted := distinct(cmd.Keys.Of(args))
	if cmd.Flags&types.Narrows != 0 {
		var r wire.Result
		if wanted, r = have.fetchAllButLargest(c, cmd, args); r.Status != wire.OK {
			return r
		}
		if len(wanted) == 1 && have.size() <= maxVisitBytes {
			return have.visit(c, wanted[0], cmd, args)
		}
	}
	for range maxCopyRounds {
		if r := have.fetch(c, wanted); r.Status != wire.OK {
			return r
		}
		s, ok := types.Gather(have.keys, have.answers)
		if !ok {
			return unreadableCopy
		}
		s.Run(cmd.Code, nil, args[1:])
		if len(s.Missing()) == 0 {
			return storeResults(c, s.Outputs(), s.Reply)
		}
		wanted = s.Missing()
	}
	return wire.Result{Status: wire.Failed, Err: errCrossSlot}
}

// fetchAllButLargest copies the keys of a command with the flag types.Narrows. If some are large, it returns the
// largest instead of copying it.
func (x *keyCopies) fetchAllButLargest(c *Conn, cmd *types.Command, args [][]byte) (left [][]byte, failed wire.Result) {
	keys := cmd.Keys.Of(args)
	if cmd.Flags&types.Stores != 0 {
		target := keys[0]
		if keys = keys[1:]; !slices.ContainsFunc(keys, func(key []byte) bool { return bytes.Equal(key, target) }) {
			x.add(target, types.Overwritten)
		}
	}
	keys = distinct(keys)
	res, failed := readEach(c, types.Peek, keys)
	var large [][]byte // the largest first
	most := int64(0)
	for i := range res {
		switch {
		case res[i].Form != types.Int:
			x.add(keys[i], res[i].Value)
		case res[i].Int > most:
			large, most = slices.Insert(large, 0, keys[i]), res[i].Int
		default:
			large = append(large, keys[i])
		}
	}
	if len(large) == 0 {
		return nil, failed
	}
	return large[:1], x.fetch(c, large[1:])
}

// visit executes a command on the coordinator of its largest key, and sends the copies of the other keys along.
func (x *keyCopies) visit(c *Conn, key []byte, cmd *types.Command, args [][]byte) wire.Result {
	args = types.VisitArgs(cmd.Code, args[1:], x.keys, x.answers)
	r := c.execOne(wire.Op{Code: types.Visit, Key: key, Args: args, ReadOne: c.ReadOnly()})
	if r.Status != wire.OK {
		return r
	}
	reply, left, ok := types.Visited(r.Value)
	if !ok {
		return unreadableCopy
	}
	return storeResults(c, left, reply)
}

// storeResults writes the keys that a command has changed in its copies, and then returns its reply.
func storeResults(c *Conn, list []types.Output, reply types.Reply) (r wire.Result) {
	for _, left := range list {
		if len(left.Contents) == 0 {
			r = c.execOnKey(types.Named("del"), left.Key)
		} else {
			r = c.execOnKey(types.Place, left.Key, left.Contents, left.Event)
		}
		if r.Status != wire.OK {
			return r
		}
	}
	return wire.Reply(reply)
}

func (x *keyCopies) fetch(c *Conn, keys [][]byte) (failed wire.Result) {
	res, failed := readEach(c, types.Fetch, keys)
	for i := range res {
		x.add(keys[i], res[i].Value)
	}
	return failed
}

// readEach reads each key once. It returns all results, or the first failure. The results are charged to the client
// until the caller restores c.memory.batch.
func readEach(c *Conn, code types.Code, keys [][]byte) (res []wire.Result, failed wire.Result) {
	ops := make([]wire.Op, len(keys))
	for i, key := range keys {
		ops[i] = wire.Op{Code: code, Key: key, ReadOne: c.ReadOnly()}
	}
	res = make([]wire.Result, len(keys))
	for at, end := 0, 0; at < len(ops); at = end {
		end = min(at+c.reads.limit, len(ops))
		c.exec(ops[at:end], res[at:end])
		size, _ := resultBytes(res[at:end])
		c.reads.adapt(end-at, size)
		c.memory.batch += size + (end-at)*opOverhead
		if !c.reserveMemory() {
			return nil, wire.Result{Status: wire.Failed, Err: errClientMemory}
		}
	}
	if i := slices.IndexFunc(res, func(r wire.Result) bool { return r.Status != wire.OK }); i >= 0 {
		return nil, res[i]
	}
	return res, wire.Result{}
}
