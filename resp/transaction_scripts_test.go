package resp

import (
	"testing"

	"shoal/internal/script"
	"shoal/internal/types"
)

func TestATransactionSeesTheScriptCacheInOrder(t *testing.T) {
	const text = `return redis.call('incr', KEYS[1])`
	sha := script.SHA(text)
	load, eval, bySHA := "SCRIPT LOAD "+lua(text), "EVAL "+lua(text)+" 1 a", "EVALSHA "+sha+" 1 a"
	exists, flush := "SCRIPT EXISTS "+sha, "SCRIPT FLUSH"
	loaded, missing := `"`+sha+`"`, "-"+types.ErrNoScript
	c := cmdConnect(t, scripted())
	for _, tc := range []struct {
		queue       []string
		want, after string
	}{
		{[]string{load, bySHA, flush, bySHA}, loaded + " :1 +OK " + missing, "[:0]"},
		{[]string{flush, load, bySHA}, "+OK " + loaded + " :1", "[:1]"},
		{[]string{flush, eval, bySHA}, "+OK :1 :2", "[:1]"},
		{[]string{flush, eval, flush, bySHA}, "+OK :1 +OK " + missing, "[:0]"},
		{[]string{exists, load, exists, flush, exists}, "[:0] " + loaded + " [:1] +OK [:0]", "[:0]"},
		{[]string{exists, eval, exists}, "[:0] :1 [:1]", "[:1]"},
		{[]string{eval, flush + " x", bySHA}, ":1 -ERR SCRIPT FLUSH only support SYNC|ASYNC option :2", "[:1]"},
	} {
		c.dialogue([]cmdCase{{flush, "+OK"}, {"SET a 0", "+OK"}, {"MULTI", "+OK"}})
		for _, command := range tc.queue {
			c.dialogue([]cmdCase{{command, "+QUEUED"}})
		}
		c.dialogue([]cmdCase{{"EXEC", "[" + tc.want + "]"}, {exists, tc.after}})
	}

	// An aborted transaction flushes nothing.
	c.dialogue([]cmdCase{
		{"WATCH a", "+OK"}, {bySHA, ":3"}, {"MULTI", "+OK"}, {flush, "+QUEUED"}, {bySHA, "+QUEUED"},
	})
	c.ask("EXEC")
	c.dialogue([]cmdCase{{bySHA, ":4"}})
}
