//go:build unix

package apps

import (
	"context"
	"slices"
	"time"
)

const counterKey = "counter"

// counter takes numbers from INCR, and reads the latest one.
type counter struct {
	*env
	stopWriters, stopReaders func()
}

func (a *counter) start(ctx context.Context) error {
	if err := a.clients[0].Set(ctx, counterKey, 0, 0).Err(); err != nil {
		return err
	}
	a.stopWriters = a.spawn(ctx, func(node, _ int) time.Duration {
		c := call{op: opIncr, node: node, from: time.Now()}
		c.value, c.err = a.clients[node].Incr(ctx, counterKey).Result()
		a.record(c)
		return jitter(a.pause())
	})
	a.stopReaders = a.spawn(ctx, func(node, _ int) time.Duration {
		_ = a.read(ctx, node) // it is recorded
		return jitter(a.pause())
	})
	return nil
}

func (a *counter) read(ctx context.Context, node int) error {
	c := call{op: opGet, node: node, from: time.Now()}
	c.value, c.err = a.clients[node].Get(ctx, counterKey).Int64()
	a.record(c)
	return c.err
}

func (a *counter) finish(ctx context.Context) (verdict, error) {
	a.stopWriters()
	a.stopReaders()
	if err := a.read(ctx, 0); err != nil {
		return verdict{}, err
	}
	return judgeCounter(a.sorted()), nil
}

// judgeCounter requires that no number is given twice, that each reply includes all that ended before its call began,
// and that the counter has grown by the acknowledged increments and at most the uncertain ones. The last call is the
// read after all clients have stopped.
func judgeCounter(calls []call) verdict {
	var v verdict
	var records []call // each call whose reply is larger than all before it
	given, uncertain := map[int64]call{}, 0
	for _, c := range calls {
		if c.err != nil {
			if c.op == opIncr && c.uncertain() {
				uncertain++
			}
			continue
		}
		found := c.value // in the counter
		if c.op == opIncr {
			v.acknowledged++
			found--
		}
		earlier, _ := slices.BinarySearchFunc(records, c.from, func(r call, t time.Time) int { return r.to.Compare(t) })
		if first, taken := given[c.value]; taken && c.op == opIncr {
			v.report(sameNumber, []call{first, c}, "INCR returned %d twice", c.value)
		} else if earlier > 0 && found < records[earlier-1].value {
			v.report(stale, []call{records[earlier-1], c}, "the counter went back to %d", found)
		}
		if c.op == opIncr {
			given[c.value] = c
		}
		if len(records) == 0 || c.value > records[len(records)-1].value {
			records = append(records, c)
		}
	}
	last := calls[len(calls)-1:]
	switch final := int(last[0].value); {
	case final < v.acknowledged:
		v.report(lost, last, "the counter is %d after %d acknowledged increments", final, v.acknowledged)
	case final > v.acknowledged+uncertain:
		v.report(refusedApplied, last, "the counter is %d after at most %d increments", final, v.acknowledged+uncertain)
	}
	return v
}
