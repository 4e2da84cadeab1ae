package resp

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"shoal/internal/catalog"
	"shoal/internal/script"
	"shoal/internal/types"
	"shoal/internal/wire"
	"shoal/test/resptest"
)

// askArgs sends a command as an array, which may be longer than an inline command, and reads the reply.
func (c *cmdClient) askArgs(args ...string) string {
	c.conn.SetDeadline(time.Now().Add(time.Minute))
	if _, err := c.conn.Write(resptest.Request(args...)); err != nil {
		c.t.Fatal(err)
	}
	return c.read()
}

func TestLongKeys(t *testing.T) {
	b := scripted()
	c := cmdConnect(t, b)
	longest := "{k}" + strings.Repeat("k", types.MaxKey-3)
	long, refused := longest+"k", "-"+types.ErrKeyTooLong
	for _, key := range []string{long, long + "2"} { // as a version without the limit stored them
		b.Exec([]wire.Op{{Code: types.Named("set"), Key: []byte(key), Args: [][]byte{[]byte("old")}}},
			make([]wire.Result, 1))
	}
	for _, step := range [][]string{
		{"SET", longest, "v", "+OK"},
		{"SET", long, "v", refused},
		{"MSET", "a", "1", long, "2", refused}, {"EXISTS", "a", ":0"},
		{"RPUSH", "{k}list", "v", ":1"}, {"LMOVE", "{k}list", long + "3", "LEFT", "LEFT", refused},
		{"LLEN", "{k}list", ":1"},
		{"EVAL", "return redis.pcall('set', KEYS[1] .. 'k', 'v')", "1", longest, refused},
		{"GET", long, `"old"`},
		{"EVAL", "return redis.call('get', KEYS[1])", "1", long, `"old"`},
		{"DEL", long, ":1"},
		{"RENAME", long + "2", "{k}short", "+OK"}, {"GET", "{k}short", `"old"`},
	} {
		args, want := step[:len(step)-1], step[len(step)-1]
		if got := c.askArgs(args...); got != want {
			t.Errorf("%.20q: %.100s, want %s", args, got, want)
		}
	}
}

func TestLoadedScriptsSurviveEvalTraffic(t *testing.T) {
	skipBulkTest(t)
	c := cmdConnect(t, scripted())
	c.askArgs("SCRIPT", "LOAD", "return 'loaded'")
	c.askArgs("EVAL", "return 'sent'", "0")
	padding := strings.Repeat(" ", 100<<10)
	for i := range catalog.SentScriptBytes / len(padding) {
		c.askArgs("EVAL", fmt.Sprint("return ", i, " --", padding), "0")
	}
	got := c.askArgs("SCRIPT", "EXISTS", script.SHA("return 'loaded'"), script.SHA("return 'sent'"))
	if got != "[:1 :0]" {
		t.Errorf("SCRIPT EXISTS of a loaded script and of an evaluated one: %s", got)
	}
}
