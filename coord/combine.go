package coord

import (
	"bytes"

	"github.com/cespare/xxhash/v2"

	"shoal/internal/types"
	"shoal/internal/wire"
)

// Combiner makes one operation, a chain, of the same command that several clients send to one key within a tick: a
// queue or a leaderboard that everybody writes to then costs one quorum and one entry of the log for all of them. It is
// the flat combining of Hendler, Incze, Shavit and Tzafrir (2010). Nobody waits for it, since nothing leaves before the
// tick ends.
//
// Only commands with the flag types.Combines are combined, and only with their like, so that each needs of the owners
// what it would have needed alone. A client's lone operation of any kind, if it is small, is taken, too, and stays by
// itself: in one batch with those of others, the waits for their rows overlap (Store.Touch).
//
// The zero value is ready. It is not safe for concurrent use.
type Combiner struct {
	Saved uint64 // operations that became part of another

	open   *combined      // of this tick, nil: none
	byKey  map[uint64]int // the operation of open that others may join, by a hash of key and code
	all    []*combined    // by token
	ended  []*combined    // in this tick, whose frames may still name their operations
	unused []*combined
}

// combined is the batch that stands for those of several clients.
type combined struct {
	token   uint64
	ops     []wire.Op
	shares  []share // by operation
	senders []sent
	left    int // operations without a result
}

// share says whose an operation is.
type share struct {
	first, last int // in senders
	n           int // senders
	code        types.Code
	commands    int
	chain       types.Chain // where n > 1
}

// sent is an operation of a client's batch.
type sent struct {
	token   uint64
	index   int
	next    int // who shares the operation, in senders
	chained int // commands, if it is a chain of one command; else 0
}

// CombinedToken is set in the tokens of a Combiner's batches. The caller's own must not have it.
const CombinedToken = 1 << 31

// Bounds of what is combined: one client's large value must not hold the others up.
const (
	combinedMost  = 64      // commands of a chain
	combinedBytes = 4 << 10 // of each client's part
	combinedKept  = 4096    // operations for which memory is kept between ticks, in each of
	combinedIdle  = 16      // so many batches
	combinedArgs  = 512     // arguments of a chain for which memory is kept
)

// combines reports whether an operation may be combined with others of a command. chained is how often it has that
// command if it is a client's own chain, else 0.
func combines(op *wire.Op) (code types.Code, chained int, ok bool) {
	if !op.Code.Write() {
		return 0, 0, false
	}
	code, chained = types.Repeated(op.Code, op.Args)
	cmd := code.Command()
	return code, chained, cmd != nil && cmd.Flags&types.Combines != 0 && op.By == 0 && op.Size() <= combinedBytes
}

// Add takes a client's batch in the place of Machine.Exec, if it is one small operation or some of it may be combined,
// and reports whether it did. The operations' bytes must stay unchanged until their results have come.
func (c *Combiner) Add(token uint64, ops []wire.Op) bool {
	for i := range ops {
		if _, _, ok := combines(&ops[i]); ok || len(ops) == 1 && ops[0].Size() <= combinedBytes {
			c.take(token, ops)
			return true
		}
	}
	return false
}

func (c *Combiner) take(token uint64, ops []wire.Op) {
	if c.open == nil {
		c.begin()
	}
	x := c.open
	for i := range ops {
		op := &ops[i]
		code, chained, ok := combines(op)
		x.senders = append(x.senders, sent{token: token, index: i, chained: chained})
		if ok {
			h := xxhash.Sum64(op.Key) + uint64(code)
			if at, ok := c.byKey[h]; ok && x.join(at, op, code) {
				c.Saved++
				continue
			}
			c.byKey[h] = len(x.ops)
		}
		x.add(op, code)
	}
}

func (c *Combiner) begin() {
	if n := len(c.unused); n > 0 {
		c.open, c.unused = c.unused[n-1], c.unused[:n-1]
		return
	}
	if c.byKey == nil {
		c.byKey = map[uint64]int{}
	}
	c.open = &combined{token: CombinedToken | uint64(len(c.all))}
	c.all = append(c.all, c.open)
}

// add appends the operation of the newest sender.
func (x *combined) add(op *wire.Op, code types.Code) {
	if len(x.shares) == len(x.ops) { // else there is one whose chain has memory already
		x.shares = append(x.shares, share{})
	}
	s, newest := &x.shares[len(x.ops)], len(x.senders)-1
	s.first, s.last, s.n = newest, newest, 1
	s.code, s.commands = code, max(1, x.senders[newest].chained)
	x.ops = append(x.ops, *op)
}

// join makes the operation of the newest sender part of an earlier one, and reports whether it could.
func (x *combined) join(at int, op *wire.Op, code types.Code) bool {
	s, first, newest := &x.shares[at], &x.ops[at], len(x.senders)-1
	commands := s.commands + max(1, x.senders[newest].chained)
	if commands > combinedMost || s.code != code || !bytes.Equal(first.Key, op.Key) {
		return false
	}
	if s.n == 1 {
		s.chain.Add(first.Code, first.Args)
	}
	s.chain.Add(op.Code, op.Args)
	x.senders[s.last].next = newest
	s.last, s.n, s.commands = newest, s.n+1, commands
	return true
}

// Batch ends the taking, and returns what Machine.Exec is to be given before the tick ends; no operations: nothing.
func (c *Combiner) Batch() (token uint64, ops []wire.Op) {
	x := c.open
	if x == nil {
		return 0, nil
	}
	c.open, x.left = nil, len(x.ops)
	clear(c.byKey)
	for i := range x.ops {
		if s := &x.shares[i]; s.n > 1 {
			x.ops[i].Code, x.ops[i].Args = s.chain.Code, s.chain.Args
		}
	}
	return x.token, x.ops
}

// Split gives put the result of each client's operation that d, whose token has CombinedToken, stands for.
func (c *Combiner) Split(d *Done, put func(token uint64, index int, r wire.Result)) {
	x := c.all[d.Token&^CombinedToken]
	if x.left--; x.left == 0 {
		c.ended = append(c.ended, x)
	}
	s := &x.shares[d.Index]
	to, rest := &x.senders[s.first], d.Result
	if s.n == 1 {
		put(to.token, to.index, rest)
		return
	}
	for range s.n {
		if to.chained > 0 {
			put(to.token, to.index, rest.CutChain(to.chained))
		} else {
			put(to.token, to.index, rest.CutReply())
		}
		to = &x.senders[to.next]
	}
}

// Reset ends the tick: its frames have been encoded.
func (c *Combiner) Reset() {
	for _, x := range c.ended {
		for i := range x.ops {
			chain := &x.shares[i].chain
			if chain.Reset(); cap(chain.Args) > combinedArgs {
				*chain = types.Chain{}
			}
		}
		clear(x.ops)
		if x.ops, x.senders = x.ops[:0], x.senders[:0]; cap(x.senders) > combinedKept {
			*x = combined{token: x.token}
		}
		if c.unused = append(c.unused, x); len(c.unused) > combinedIdle { // the last ones are used first
			old := c.unused[len(c.unused)-1-combinedIdle]
			*old = combined{token: old.token}
		}
	}
	c.ended = c.ended[:0]
}
