package runner

import (
	"strings"
	"testing"

	"shoal/internal/causal"
	"shoal/internal/script"
	"shoal/internal/types"
	"shoal/internal/wire"
	"shoal/ring"
)

const limiter = "local n = redis.call('INCR', KEYS[1]) if n == 1 then redis.call('PEXPIRE', KEYS[1], ARGV[1]) end " +
	"return n"

// perHundred returns the allocations of a hundred calls, so that those which the calls share count too.
func perHundred(f func()) float64 {
	return testing.AllocsPerRun(10, func() {
		for range 100 {
			f()
		}
	})
}

func operation(command string, args ...string) *wire.Op {
	op := &wire.Op{Code: types.Named(command), Key: []byte("k")}
	for _, arg := range args {
		op.Args = append(op.Args, []byte(arg))
	}
	return op
}

func TestARateLimiterAllocatesLittle(t *testing.T) {
	program, err := script.Compile([]byte(limiter))
	if err != nil {
		t.Fatal(err)
	}
	r := New(&Config{Scripts: &script.Evaluator{
		Compile: func([]byte) (*script.Program, error) { return program, nil },
		Limits:  script.Limits{Steps: 1000, Bytes: 1 << 20},
	}}, types.Rules{Level: ring.LatestLevel})
	op, snapshot := operation("eval", limiter, "1", "k", "60000"), types.Snapshot{Now: 1, Clock: &clock}
	snapshot.Last = causal.Dot{Actor: 1, Seq: 1000}
	var row, after causal.Row
	read := func([]byte) (causal.Row, bool) { return row, true }
	for count, most := range []float64{25, 12} { // a new key, and then an existing one
		n := perHundred(func() {
			s := r.BeginGroup(ring.SlotOf(op.Key), snapshot)
			s.Row = read
			r.RunGroup(op)
			after = s.Changes()[0].After
		})
		if reply := r.Space.Reply; reply.Int != int64(count+1) || n > most {
			t.Errorf("100 calls that reply %+v allocate %v times, want at most %v", reply, n, most)
		}
		row = causal.Keep(after)
		snapshot.Last.Seq += 10
	}
}

func TestSmallWritesAllocateLittle(t *testing.T) {
	for _, x := range []struct {
		before, command string
		most            float64
	}{
		{"incrby 1000", "incr", 8},
		{"hset a 1 b 2 c 3", "hset b 4", 110}, // the new field's payload
		{"hset a 1 b 2 c 3", "hset d 4", 110},
		{"hset a 1 b 2 c 3", "hincrby b 1000", 520},
	} {
		r, before := New(&Config{}, types.Rules{Level: ring.LatestLevel}), strings.Fields(x.before)
		row, words := causal.Keep(run(&r, causal.Row{}, before[0], before[1:]...).After), strings.Fields(x.command)
		op := operation(words[0], words[1:]...)
		last := causal.Dot{Actor: 1, Seq: 2000}
		snapshot := &types.Snapshot{Row: row, Now: 1, HLC: 1 << 40, Last: last, Clock: &clock}
		var c *types.Call
		n := perHundred(func() { c = r.Run(op, op.Ref(), snapshot) })
		if len(c.Dots) != 1 || n > x.most {
			t.Errorf("%s: 100 calls that reply %+v allocate %v times, want at most %v", x.command, c.Reply, n, x.most)
		}
	}
}
