package main

import (
	"bufio"
	"fmt"
	"strings"
	"testing"

	"shoal/test/resptest"
)

// Every form of a command can be written, with arguments that exist; the same seed gives the same world.
func TestWorldsAreMade(t *testing.T) {
	made := map[string]bool{}
	for n := range uint64(400) {
		for _, p := range newWorld(redis8, 1, n, 3, false) {
			for _, c := range p.calls {
				made[c.name()] = true
			}
		}
	}
	once, again := fmt.Sprint(newWorld(redis8, 1, 7, 3, false)), fmt.Sprint(newWorld(redis8, 1, 7, 3, false))
	if once != again {
		t.Errorf("once\n%s\nand once\n%s", once, again)
	}
	for _, k := range forms {
		if !made[k.name] {
			t.Errorf("no %s in 400 worlds", k.name)
		}
	}
}

func TestRepliesAreCompared(t *testing.T) {
	for _, x := range []struct {
		compare, theirs, ours string
		same                  bool
	}{
		{exact, "$1\r\na\r\n", "$1\r\na\r\n", true},
		{exact, "$-1\r\n", "$2\r\n-1\r\n", false},
		{exact, "*2\r\n:1\r\n:2\r\n", "*2\r\n:2\r\n:1\r\n", false},
		{exact, "~2\r\n:1\r\n:2\r\n", "~2\r\n:2\r\n:1\r\n", true},
		{exact, "%2\r\n:1\r\n:2\r\n:3\r\n:4\r\n", "%2\r\n:3\r\n:4\r\n:1\r\n:2\r\n", true},
		{unsorted, "*2\r\n:1\r\n:2\r\n", "*2\r\n:2\r\n:1\r\n", true},
		{pairs, "*4\r\n:1\r\n:2\r\n:3\r\n:4\r\n", "*4\r\n:3\r\n:4\r\n:1\r\n:2\r\n", true},
		{pairs, "*4\r\n:1\r\n:2\r\n:3\r\n:4\r\n", "*4\r\n:2\r\n:1\r\n:3\r\n:4\r\n", false},
		{near, ":100000\r\n", ":99000\r\n", true},
		{near, ":100\r\n", ":90\r\n", false},
		{near, ":-1\r\n", ":-2\r\n", false},
		{size, "*1\r\n:1\r\n", "*1\r\n:2\r\n", true},
		{size, "*1\r\n:1\r\n", "*0\r\n", false},
		{placed, "*3\r\n$4\r\nname\r\n$1\r\na\r\n:1\r\n", "*3\r\n$4\r\nname\r\n$1\r\na\r\n:2\r\n", true},
		{placed, "*3\r\n$4\r\nname\r\n$1\r\na\r\n:1\r\n", "*3\r\n$4\r\nname\r\n$1\r\nb\r\n:1\r\n", false},
	} {
		if got := same(x.compare, replyOf(t, x.theirs), replyOf(t, x.ours)); got != x.same {
			t.Errorf("%q and %q, %s: %v", x.theirs, x.ours, x.compare, got)
		}
	}
}

func replyOf(t *testing.T, text string) resptest.Reply {
	r, err := resptest.Read(bufio.NewReader(strings.NewReader(text)))
	if err != nil {
		t.Fatal(err)
	}
	return r.Normalized()
}
