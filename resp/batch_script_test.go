package resp

import (
	"slices"
	"strings"
	"testing"

	"shoal/internal/script"
)

func TestScriptsJoinTheBatchOfAPipeline(t *testing.T) {
	// Each script also touches a key that it does not declare.
	add := func(key string) string { return `eval "return redis.call('incr',KEYS[1]..'n')" 1 ` + key + "\n" }
	look := func(key string) string { return `eval_ro "return redis.call('get',KEYS[1]..'n')" 1 ` + key + "\n" }
	for _, c := range []struct {
		name, requests, replies string
		batches                 []string
	}{
		{"scripts of one slot are one operation", add("{a}") + look("{a}") + add("{a}x") + add("{a}"),
			":1 $1 1 :1 :2", []string{"several {a}"}},
		{"other slots run beside them", "get b\n" + add("{a}") + look("{c}") + add("{a}") + "set d 1\n",
			"$-1 :1 $-1 :2 +OK", []string{"get b, several {a}, eval_ro {c}, set d"}},
		{"a script waits for a command of its slot", "set {a}n 5\nget b\n" + add("{a}"), "+OK $-1 :6",
			[]string{"set {a}n, get b", "eval {a}"}},
		{"a command waits for a script of its slot", add("{a}") + "get b\nget {a}n\n", ":1 $-1 $1 1",
			[]string{"eval {a}, get b", "get {a}n"}},
		{"a script waits for payloads, and pushes wait for it", "set job 1\n" + add("{a}") + "rpush q 1\n",
			"+OK :1 :1", []string{"set job", "eval {a}", "rpush q"}},
		{"scripts that only store need no order", add("{a}") + add("{b}") + add("{c}"), ":1 :1 :1",
			[]string{"eval {a}, eval {b}, eval {c}"}},
		{"a script that pushes waits for them", add("{a}") + `eval "return redis.call('rpush',KEYS[1],1)" 1 q` + "\n",
			":1 :1", []string{"eval {a}", "eval q"}},
		{"an error affects one script", add("{a}") + "eval \"return redis.error_reply('NO x')\" 1 {a}\n" +
			"evalsha x 1 {a}\neval 'return 1' 2 a b\n" + add("{a}"),
			":1 -NO x -NOSCRIPT No matching script. Please use EVAL. -" + errCrossSlot + " :2",
			[]string{"several {a}"}},
		{"a group is bounded", strings.Repeat(look("{a}"), maxGroupedScripts+1),
			strings.TrimSpace(strings.Repeat("$-1 ", maxGroupedScripts+1)), []string{"several {a}", "eval_ro {a}"}},
	} {
		b := newNoteBackend()
		b.rows.call.Rules.Scripts = &script.Evaluator{
			Compile: script.Compile, Limits: script.Limits{Steps: 1000, Bytes: 1 << 20},
		}
		got := strings.TrimSpace(strings.ReplaceAll(run(t, b, 64, c.requests), "\r\n", " "))
		if got != c.replies || !slices.Equal(b.batches, c.batches) {
			t.Errorf("%s:\n got %s in %q\nwant %s in %q", c.name, got, b.batches, c.replies, c.batches)
		}
	}
}
