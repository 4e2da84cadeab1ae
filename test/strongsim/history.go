package strongsim

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/anishathalye/porcupine"
)

// history is what clients have seen of one generation of a database.
type history struct {
	initial keyspace
	calls   []call // those of a batch are adjacent, and in its order
}

// call is an operation in a history. Refused operations are in none, so they must have had no effect.
type call struct {
	*operation
	uncertain bool // it takes effect once or never, at any time after it began
	rank      int  // if not 0, it takes effect, and after the call of the previous rank

	// The checker sets the rest.
	previous *call  // in its batch
	last     bool   // in its batch
	accepted bool   // some order has explained its reply
	wanted   string // a reply that the model had for it
}

// skew is the range by which clocks have differed from the true time, in ms.
type skew struct{ slowest, fastest int64 }

// state is a state of the model.
type state struct {
	keys keyspace
	open []*call // the last one passed of each batch that has begun and not ended
	sum  uint64  // of keys; the rest follows from the calls that have been passed
	rank int     // the highest that was passed
}

// maxSteps bounds the search for a linearization. A count, unlike a timeout, gives the same verdict on every machine.
const maxSteps = 2_000_000

// checker searches for a linearization of a history.
type checker struct {
	skew  skew
	steps int
}

// check returns an error unless the history is linearizable. Uncertain writes make the search exponential, so it first
// tries only the orders that agree with the stores. Any of those is a linearization of the whole history.
func (h *history) check(generation uint64, clocks skew) error {
	err := search(asStored(h.calls, generation), h.initial, clocks)
	if err != nil && search(h.calls, h.initial, clocks) == nil {
		return nil
	}
	return err
}

// asStored restricts the calls that write a value of their own. Those whose value the generation has stored take
// effect, in that order, and the other uncertain ones do not.
func asStored(calls []call, generation uint64) []call {
	calls = slices.DeleteFunc(slices.Clone(calls), func(x call) bool {
		return x.uncertain && x.hasValue() && (x.stored == 0 || x.storedIn != 0 && x.storedIn != generation)
	})
	var ranked []*call
	for i := range calls {
		if calls[i].storedIn == generation {
			ranked = append(ranked, &calls[i])
		}
	}
	slices.SortFunc(ranked, func(x, y *call) int { return cmp.Compare(x.stored, y.stored) })
	for i, x := range ranked {
		x.rank = i + 1
	}
	return calls
}

func search(calls []call, initial keyspace, clocks skew) error {
	c := &checker{skew: clocks}
	model := porcupine.NondeterministicModel{
		Init:  func() []any { return []any{(&state{keys: initial}).summed()} },
		Step:  func(s, input, _ any) []any { return c.step(s.(*state), input.(*call)) },
		Equal: func(a, b any) bool { return a.(*state).sum == b.(*state).sum },
		Hash:  func(s any) uint64 { return s.(*state).sum },
	}
	ops := make([]porcupine.Operation, len(calls))
	for i := range calls {
		x := &calls[i]
		if x.last = i == len(calls)-1 || calls[i+1].batch != x.batch; !x.last {
			calls[i+1].previous = x
		}
		ops[i] = (porcupine.Operation{Input: x, Call: x.began.order, Return: x.ended.order})
		if x.uncertain {
			ops[i].Return = math.MaxInt64
		}
	}
	if porcupine.CheckOperations(model.ToModel(), ops) {
		return nil
	}
	for _, x := range calls {
		if !x.accepted && !x.uncertain {
			return fmt.Errorf("no linearization in %d steps: %v, but the model has %q", c.steps, x.operation, x.wanted)
		}
	}
	return fmt.Errorf("no linearization in %d steps", c.steps)
}

// step returns the states that a call may lead to.
func (c *checker) step(s *state, x *call) (next []any) {
	c.steps++
	if c.steps > maxSteps {
		return nil
	}
	if x.previous != nil && !slices.Contains(s.open, x.previous) || x.rank > s.rank+1 {
		return nil
	}
	if x.uncertain && x.rank == 0 {
		next = append(next, s.after(x, s.keys))
	}
	for _, keys := range c.expiries(s.keys, x) {
		for _, outcome := range x.outcomes(keys) {
			x.wanted = outcome.reply
			if x.uncertain || outcome.reply == x.reply {
				next = append(next, s.after(x, outcome.keys))
				x.accepted = true
			}
		}
	}
	return next
}

// after returns the state with the given keys in which a call has been passed.
func (s *state) after(x *call, keys keyspace) *state {
	next := &state{keys: keys, open: s.open, rank: max(s.rank, x.rank)}
	if x.previous != nil || !x.last {
		next.open = slices.DeleteFunc(slices.Clone(s.open), func(y *call) bool { return y == x.previous })
	}
	if !x.last {
		next.open = append(next.open, x)
	}
	return next.summed()
}

func (s *state) summed() *state {
	for _, v := range s.keys {
		if v != nil {
			s.sum += v.sum
		}
	}
	return s
}

// lateBy is how long after its client has given up an operation may still meet a key that expires, in ms.
const lateBy = 10_000

// expiries returns what may be left of the keys that a call touches. What has expired by every clock is gone, what has
// expired by no clock is there, and the rest may be either. What a call has found expired stays so.
func (c *checker) expiries(keys keyspace, x *call) []keyspace {
	earliest, latest := x.began.time+c.skew.slowest, x.ended.time+c.skew.fastest
	if x.uncertain {
		latest += lateBy
	}
	all := []keyspace{keys}
	for i, v := range keys {
		if v == nil || !x.touches(keyNames[i]) {
			continue
		}
		times := slices.DeleteFunc(v.deadlines(), func(at int64) bool { return at > latest })
		if len(times) == 0 {
			continue
		}
		times = append(slices.DeleteFunc(times, func(at int64) bool { return at <= earliest }), earliest)
		var more []keyspace
		for _, now := range times {
			for _, k := range all {
				k.expire(keyNames[i], now)
				more = append(more, k)
			}
		}
		all = more
	}
	return all
}

type outcome struct {
	keys  keyspace
	reply string
}

// outcomes returns what an operation may do. No value is written twice to a watched key, so the key has changed exactly
// if its value has, unless it was missing both times.
func (op *operation) outcomes(keys keyspace) (list []outcome) {
	if op.watched != nil {
		now := keys.run("get", watchedKey)
		if now != op.watched.value || now == null {
			list = append(list, outcome{keys, null})
		}
		if now != op.watched.value {
			return list
		}
	}
	replies := make([]string, len(op.commands))
	for i, words := range op.commands {
		replies[i] = keys.run(words...)
	}
	return append(list, outcome{keys, strings.Join(replies, "; ")})
}
