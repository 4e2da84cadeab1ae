package coord

import (
	"bytes"

	"github.com/cespare/xxhash/v2"

	"shoal/internal/runner"
	"shoal/internal/types"
	"shoal/internal/wire"
)

// Combiner turns the same command from several clients, on one key and within one tick, into a single operation: a
// chain. A hot queue or leaderboard then costs one quorum and one log entry for all of them. This is the flat combining
// of Hendler, Incze, Shavit and Tzafrir (2010). It adds no latency, because nothing is sent before the tick ends.
//
// Only commands with the flag types.Combines are combined, and only with the same command, so each needs the quorum it
// would have needed alone. A client's single small operation of any kind is batched too, but stays separate, so that
// the cache misses for the rows overlap (Store.Touch).
//
// The zero value is ready to use. It is not safe for concurrent use.
type Combiner struct {
	Saved uint64 // operations that became part of another

	open   *combined      // this tick's batch; nil: none
	byKey  map[uint64]int // the operation in open that others may join, by a hash of key and code
	all    []*combined    // by token
	ended  []*combined    // ended in this tick; outgoing messages may still point to their operations
	unused []*combined
}

// combined is one batch that replaces those of several clients.
type combined struct {
	token   uint64
	ops     []wire.Op
	shares  []share // by operation
	senders []sent
	left    int // operations without a result
}

// share lists the clients that share one operation.
type share struct {
	first, last int // in senders
	n           int // senders
	code        types.Code
	commands    int
	chain       types.Chain // used if n > 1
}

// sent is an operation in a client's own batch.
type sent struct {
	token   uint64
	index   int
	next    int // the next sender of the same operation, in senders
	chained int // the number of commands if it is a chain of one command, else 0
}

// CombinedToken is set in the tokens of a Combiner's batches. The caller's own tokens must not have it.
const CombinedToken = 1 << 31

// Limits on combining: one client's large value must not delay the others.
const (
	maxChainCommands = 64      // in one chain
	maxCombinedBytes = 4 << 10 // of each client's operation
	maxKeptOps       = 4096    // a batch with more operations frees its memory
	maxIdleBatches   = 16      // idle batches that keep their memory
	maxKeptArgs      = 512     // a chain with more arguments frees its memory
)

// combines reports whether an operation may be combined with others of the same command. chained is the number of
// commands if it is a client's own chain, else 0.
func combines(op *wire.Op) (code types.Code, chained int, ok bool) {
	if !op.Code.Write() {
		return 0, 0, false
	}
	code, chained = types.Repeated(op.Code, op.Args)
	cmd := code.Command()
	return code, chained, cmd != nil && cmd.Flags&types.Combines != 0 && op.ClientID == 0 && op.Lock == 0 &&
		op.Size() <= maxCombinedBytes
}

// Add takes a client's batch instead of Machine.Exec, if it is one small operation or has one that can be combined, and
// reports whether it did. The operations' bytes must stay unchanged until their results arrive.
func (c *Combiner) Add(token uint64, ops []wire.Op) bool {
	for i := range ops {
		if _, _, ok := combines(&ops[i]); ok || len(ops) == 1 && ops[0].Size() <= maxCombinedBytes {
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
	if len(x.shares) == len(x.ops) { // otherwise reuse a share and its chain's memory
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
	if commands > maxChainCommands || s.code != code || first.Importer != op.Importer ||
		!bytes.Equal(first.Key, op.Key) {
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

// Open reports whether this tick's batch has any operations.
func (c *Combiner) Open() bool { return c.open != nil }

// Batch closes this tick's batch and returns it, to be passed to Machine.Exec before the tick ends. It may be empty.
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

// Split calls put with the result of each client operation that d stands for. d's token must have CombinedToken.
func (c *Combiner) Split(d *runner.Done, put func(token uint64, index int, r wire.Result)) {
	x := c.all[d.Token&^CombinedToken]
	x.left--
	if x.left == 0 {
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

// Reset ends the tick. Call it after the tick's frames have been encoded.
func (c *Combiner) Reset() {
	for _, x := range c.ended {
		for i := range x.ops {
			chain := &x.shares[i].chain
			chain.Reset()
			if cap(chain.Args) > maxKeptArgs {
				*chain = types.Chain{}
			}
		}
		clear(x.ops)
		if x.ops, x.senders = x.ops[:0], x.senders[:0]; cap(x.senders) > maxKeptOps {
			*x = combined{token: x.token}
		}
		if c.unused = append(c.unused, x); len(c.unused) > maxIdleBatches { // the newest are reused first
			old := c.unused[len(c.unused)-1-maxIdleBatches]
			*old = combined{token: old.token}
		}
	}
	c.ended = c.ended[:0]
}
