package script

import (
	"flag"
	"fmt"
	"os"
	"strconv"
	"strings"
	"testing"

	"shoal/internal/causal"
	"shoal/internal/types"
	"shoal/ring"
	"shoal/test/resptest"
)

var (
	redisAt = flag.String("redis", "",
		"compare with the redis-server 7.4 that listens there, whose keys are deleted")
	update = flag.Bool("update", false,
		"with -redis: record its replies, and those of this package that differ")
)

// repliesFile has scripts, each with the reply of redis-server 7.4 as quoted RESP2:
//
//	### what it shows
//	return 1
//	=> ":1\r\n"
//
// If the reply of this package differs, it follows on a line "=> here ...".
const repliesFile = "testdata/replies"

type example struct{ name, text, reply, here string }

func examples(t *testing.T) (list []example) {
	data, err := os.ReadFile(repliesFile)
	if err != nil {
		t.Fatal(err)
	}
	for _, block := range strings.Split(string(data), "### ")[1:] {
		name, rest, _ := strings.Cut(block, "\n")
		text, reply, _ := strings.Cut(rest, "\n=> ")
		e := example{name: name, text: strings.TrimSuffix(text, "\n")}
		reply, here, _ := strings.Cut(reply, "\n=> here ")
		e.reply, e.here = unquoted(t, reply), unquoted(t, here)
		list = append(list, e)
	}
	return list
}

func unquoted(t *testing.T, s string) string {
	if s = strings.TrimSpace(s); s == "" {
		return ""
	}
	u, err := strconv.Unquote(s)
	if err != nil {
		t.Fatalf("%s: %v", s, err)
	}
	return u
}

// The keys and arguments of every example.
var (
	keysGiven = [][]byte{[]byte("{t}key1"), []byte("{t}key2")}
	argsGiven = [][]byte{[]byte("one"), []byte("2"), []byte("\x00\xff")}
)

// TestRepliesAreThoseOfRedis runs each example on keys of its own.
func TestRepliesAreThoseOfRedis(t *testing.T) {
	list := examples(t)
	m := NewMachine()
	if *redisAt != "" {
		askRedis(t, m, list)
	}
	for _, e := range list {
		want := e.reply
		if e.here != "" {
			want = e.here
		}
		if got := eval(m, e.text); got != want {
			t.Errorf("%s\n%s\n got %q\nwant %q", e.name, e.text, got, want)
		}
	}
}

func eval(m *Machine, text string) string {
	p, err := Compile([]byte(text))
	if err != nil {
		return "-ERR " + oneLine(err.Error()) + "\r\n"
	}
	reply, _ := m.Run(&Run{Program: p, Space: &Commands{
		Keys: emptySpace(keysGiven...), Now: 1e12, ReadOnly: p.Flags&NoWrites != 0,
	},
		Keys: keysGiven, Args: argsGiven,
		Limits: Limits{Steps: 1e7, Bytes: 1 << 26}})
	return string(resp2(reply))
}

func emptySpace(keys ...[]byte) *types.Space {
	s := &types.Space{Rules: &types.Rules{Siblings: 100}}
	s.Begin(ring.SlotOf(keys[0]), types.Snapshot{
		Now: 1e12, HLC: 1, Last: causal.Dot{Actor: 1}, Clock: new(causal.Clock),
	})
	for _, key := range keys {
		s.AddRow(key, causal.Row{})
	}
	return s
}

// resp2 encodes a reply as a client receives it.
func resp2(r types.Reply) []byte {
	switch r.Form {
	case types.OK:
		return []byte("+OK\r\n")
	case types.Int:
		return fmt.Appendf(nil, ":%d\r\n", r.Int)
	case types.Bulk:
		return fmt.Appendf(nil, "$%d\r\n%s\r\n", len(r.Value), r.Value)
	case types.Simple:
		return fmt.Appendf(nil, "+%s\r\n", r.Value)
	case types.Error:
		return fmt.Appendf(nil, "-%s\r\n", r.Err)
	case types.Raw:
		return r.Value
	case types.Tree:
		return types.AppendTree(nil, r.Value, 2)
	}
	return []byte("$-1\r\n")
}

// askRedis compares the file with a real server, or rewrites it.
func askRedis(t *testing.T, m *Machine, list []example) {
	c, err := resptest.Connect(t.Context(), *redisAt)
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	ask := func(words ...string) string {
		reply, err := c.Ask(words...)
		if err != nil {
			t.Fatalf("%q: %v", words, err)
		}
		return reply.Wire()
	}
	var file strings.Builder
	for i := range list {
		e := &list[i]
		ask("FLUSHALL")
		reply := ask("EVAL", e.text, "2", string(keysGiven[0]), string(keysGiven[1]), string(argsGiven[0]),
			string(argsGiven[1]), string(argsGiven[2]))
		if reply != e.reply && !*update {
			t.Errorf("%s\n%s\nredis-server returns %q\n the file says %q", e.name, e.text, reply, e.reply)
		}
		if !*update {
			continue
		}
		e.reply, e.here = reply, ""
		fmt.Fprintf(&file, "### %s\n%s\n=> %q\n", e.name, e.text, reply)
		if here := eval(m, e.text); here != reply {
			e.here = here
			fmt.Fprintf(&file, "=> here %q\n", here)
		}
	}
	if *update {
		if err := os.WriteFile(repliesFile, []byte(file.String()), 0o644); err != nil {
			t.Fatal(err)
		}
	}
}
