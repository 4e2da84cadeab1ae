package runner

import (
	"errors"
	"fmt"
	"runtime"
	"strings"
	"testing"

	"shoal/internal/causal"
	"shoal/internal/types"
	"shoal/internal/wire"
	"shoal/ring"
)

var clock causal.Clock

// run evaluates a command on the row of the key k.
func run(r *Runner, row causal.Row, command string, args ...string) *types.Call {
	op := &wire.Op{Code: types.Named(command), Key: []byte("k")}
	for _, arg := range args {
		op.Args = append(op.Args, []byte(arg))
	}
	last := causal.Dot{Actor: 1, Seq: 1000}
	return r.Run(op, op.Ref(), &types.Snapshot{Row: row, Now: 1, Last: last, Clock: &clock})
}

func stringRow(size int) causal.Row {
	return causal.Row{}.Add(causal.Version{
		Dot: causal.Dot{Actor: 1, Seq: 1}, Kind: causal.KindString, HLC: 1, Payload: make([]byte, size),
	})
}

func TestLimitOfOneKey(t *testing.T) {
	for name, x := range map[string]struct {
		before          int
		command         []string
		merging, strong bool // the write is allowed
	}{
		"at the limit":            {0, []string{"set", strings.Repeat("v", 100)}, true, true},
		"over the limit":          {0, []string{"set", strings.Repeat("v", 101)}, false, false},
		"growing an oversize key": {200, []string{"append", "v"}, false, false},
		"deleting it":             {200, []string{"del"}, true, true},
		"rewriting it":            {200, []string{"set", strings.Repeat("v", 150)}, false, true},
	} {
		for strong, allowed := range map[bool]bool{false: x.merging, true: x.strong} {
			r := New(&Config{MaxRow: 100}, types.Rules{Strong: strong})
			var row causal.Row
			if x.before > 0 {
				row = stringRow(x.before)
			}
			c := run(&r, row, x.command[0], x.command[1:]...)
			refused := strings.Contains(c.Reply.Err, "the limit is 100")
			if x.command[0] == "append" {
				refused = strings.HasPrefix(c.Reply.Err, "ERR string exceeds maximum allowed size")
			}
			if refused == allowed || len(c.Dots) > 0 != allowed {
				t.Errorf("%s, strong=%v: %q, with %d dots", name, strong, c.Reply.Err, len(c.Dots))
			}
		}
	}
}

// A collection over the limit may be larger than memory, so the check must not read it.
func TestTheLimitCostsNothingOnALargeValue(t *testing.T) {
	const size = 1 << 20
	var members []string
	for i := range size / 64 {
		members = append(members, fmt.Sprintf("%064d", i))
	}
	free := New(&Config{}, types.Rules{Level: ring.LatestLevel})
	set := causal.Keep(run(&free, causal.Row{}, "sadd", members...).After).ToLarge(1)
	text := run(&free, stringRow(size), "setbit", "0", "1").After.Settled()
	for _, x := range []struct {
		row     causal.Row
		command []string
		allowed bool
	}{
		{set, []string{"sadd", "new"}, false},
		{set, []string{"srem", members[0]}, true},
		{set, []string{"expire", "100"}, true},
		{text, []string{"expire", "100"}, false},
		{text, []string{"del"}, true},
	} {
		r := New(&Config{MaxRow: size / 2}, types.Rules{Level: ring.LatestLevel})
		op, last := operation(x.command[0], x.command[1:]...), causal.Dot{Actor: 1, Seq: size}
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		c := r.Run(op, op.Ref(), &types.Snapshot{Row: x.row, Now: 1, Last: last, Clock: &clock})
		runtime.ReadMemStats(&after)
		if bytes := after.TotalAlloc - before.TotalAlloc; len(c.Dots) > 0 != x.allowed || bytes > size/4 {
			t.Errorf("%s: %q, with %d dots and %d bytes allocated", x.command[0], c.Reply.Err, len(c.Dots), bytes)
		}
	}
}

func panicking(cause any) types.Rules {
	return types.Rules{Lacks: func(types.Code) bool { panic(cause) }}
}

func TestAPanickingCommandWritesNothing(t *testing.T) {
	var reported any
	r := New(&Config{Panicked: func(_ types.Code, cause any) { reported = cause }}, panicking("a defect"))
	if c := run(&r, causal.Row{}, "set", "v"); c.Reply.Err != ErrPanicked || len(c.Dots) > 0 || reported != "a defect" {
		t.Errorf("%q, with %d dots; reported: %v", c.Reply.Err, len(c.Dots), reported)
	}
}

func TestAPageFaultIsNoDefect(t *testing.T) {
	unreadable := errors.New("unreadable")
	cfg := &Config{Panicked: func(types.Code, any) { t.Error("reported") }}
	r := New(cfg, panicking(causal.PageFault{Err: unreadable}))
	err := causal.Try(func() { run(&r, causal.Row{}, "set", "v") })
	if !errors.Is(err, unreadable) || !errors.As(err, new(Unwritten)) {
		t.Errorf("got %v", err)
	}
}
