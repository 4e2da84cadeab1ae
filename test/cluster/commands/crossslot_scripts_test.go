package commands

import (
	"strconv"
	"strings"
	"testing"
	"time"

	. "shoal/test/cluster"
)

func TestScriptsThatGetCrossSlotAreReported(t *testing.T) {
	MergingAndStrong(t, func(t *testing.T, w *World, strong bool) {
		nodes := w.ThreeOfMode(strong)
		c, other := nodes[0].Client(), nodes[1].Client()
		const both = "redis.call('incr', 'a') return redis.call('incr', 'b')"
		Do(t, c, "FUNCTION", "LOAD", "#!lua name=l\nredis.register_function('f', function() "+both+" end)")
		calls := [][]any{
			{"FCALL", "f", 0},
			{"EVAL", both, 2, "a", "b"},
			{"EVAL", both, 1, "a"},
			{"EVAL", "local ok, e = pcall(function() " + both + " end) return ok or error(tostring(e.err or e))", 0},
			{"EVAL", "return redis.call('scan', redis.call('get', 'step') or 0, 'match', KEYS[1])", 1, "token_*"},
		}
		for _, call := range calls {
			_ = c.Do(Background, call...)
		}
		tx := c.TxPipeline()
		tx.Do(Background, calls[1]...)
		tx.Do(Background, calls[2]...)
		_, _ = tx.Exec(Background)
		_ = c.Do(Background, "PFMERGE", "a", "b")            // no script
		_ = c.Do(Background, "EVAL", "return error('x')", 0) // another error

		refused, lines := len(calls)+2, 1
		if strong {
			refused, lines = 0, 0
		}
		if got := InfoField(t, c, "stats", "scripts_crossslot"); got != strconv.Itoa(refused) {
			t.Errorf("%s scripts are counted, want %d", got, refused)
		}
		if got := strings.Count(w.Logs.String(), `one hash tag" script=f client=`); got != lines ||
			strings.Count(w.Logs.String(), "CROSSSLOT") != lines {
			t.Errorf("%d lines are logged, want %d", got, lines)
		}
		wantWarning := func(shown bool) {
			t.Helper()
			for _, command := range []string{"STATUS", "OVERVIEW"} {
				text := Do(t, other, "RING", command).(string)
				if strings.Contains(text, "got CROSSSLOT on n1 in the last hour: point") != shown {
					t.Errorf("RING %s must warn: %t; got %s", command, shown, text)
				}
			}
		}
		wantWarning(!strong)
		if !strong {
			time.Sleep(time.Hour)
			wantWarning(false)
		}
	})
}

func TestAFailedScriptKeepsTheLaterRepliesOfItsTransaction(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		pipe := w.Machine("n1").Up().Client().TxPipeline()
		failed := pipe.Eval(Background, "return redis.call('nonsense')", []string{"{a}"})
		first, second := pipe.Incr(Background, "{a}n"), pipe.Incr(Background, "{a}n")
		_, _ = pipe.Exec(Background) // it returns the script's error
		if failed.Err() == nil || first.Val() != 1 || second.Val() != 2 {
			t.Errorf("the replies are %v, %v and %v", failed, first, second)
		}
	})
}
