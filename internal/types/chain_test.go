package types

import (
	"slices"
	"strings"
	"testing"

	"shoal/internal/causal"
)

// chain runs commands on key k as one operation, stores their writes, and formats their replies.
func (s *store) chain(commands ...string) (c *Call, replies string) {
	var b Chain
	for _, text := range commands {
		words := strings.Fields(text)
		var args [][]byte
		for _, w := range words[1:] {
			args = append(args, []byte(w))
		}
		b.Add(Named(words[0]), args)
	}
	c = s.try("get", "k")
	c.Code, c.Args = b.Code, b.Args
	c.Run()
	s.keep(c)
	var list []string
	for rest := c.Reply.Value; len(rest) > 0; {
		r, more, ok := DecodeReply(rest)
		if !ok {
			s.t.Fatalf("%q", rest)
		}
		list, rest = append(list, show(r)), more
	}
	return c, strings.Join(list, " ")
}

func TestAChainRunsInOrderAndIsWrittenOnce(t *testing.T) {
	s := newStore(t)
	s.do("set", "k", "old")
	c, got := s.chain("get", "set a", "get", "expire 10", "getset b", "strlen x", "set c", "del", "set d keepttl",
		"ttl", "get")
	if want := `"old" OK "a" 1 "a" 1 OK 1 OK -1 "d"`; got != want {
		t.Errorf("got  %s\nwant %s", got, want)
	}
	if len(c.Dots) != 1 || len(c.After.Versions) != 1 || c.After.Versions[0].Dot != c.Dots[0] ||
		!c.After.Vector.Covers(c.Dots[0]) {
		t.Errorf("dots %v, row %v", c.Dots, c.After)
	}
	if got := s.do("get", "k"); got != `"d"` || s.r.Seq != 2 {
		t.Errorf("%s after %d dots", got, s.r.Seq)
	}
}

// A chain that begins with a plain SET does not depend on the previous value, whatever else it contains.
func TestAChainReadsOnlyValuesThatItDidNotWrite(t *testing.T) {
	s := newStore(t)
	for _, x := range []struct {
		commands         []string
		looked, replaces bool
	}{
		{[]string{"set a", "get", "expire 10", "ttl"}, false, true},
		{[]string{"get", "set a"}, true, true},
		{[]string{"expire 10", "ttl"}, true, false},
		{[]string{"get", "ttl"}, true, false},
	} {
		if c, _ := s.chain(x.commands...); c.ReadsState != x.looked || c.Replaces != x.replaces {
			t.Errorf("%v: looked %v, replaces %v", x.commands, c.ReadsState, c.Replaces)
		}
	}
}

// Siblings stay siblings, with one dot for each that remains.
func TestAChainOnSiblings(t *testing.T) {
	s := newStore(t)
	s.vset("", "1")
	s.vset("", "2")
	c, got := s.chain("expire 10", "get", "expire 20", "ttl")
	if got != `1 "2" 1 20` || len(c.After.Versions) != 2 || len(c.Dots) != 2 {
		t.Fatalf("%s, %v", got, c.After)
	}
	vector := c.After.Vector
	c, got = s.chain("expire 10", "set 3", "get")
	if got != `1 OK "3"` || len(c.Dots) != 1 ||
		!causal.Same(c.After, causal.Row{Versions: c.After.Versions, Vector: vector.With(c.Dots[0])}) {
		t.Fatalf("%s, %v after %v: the vector covers a dot that is yet to be issued", got, c.After, vector)
	}
}

func TestInvalidChainIsRefused(t *testing.T) {
	s := newStore(t)
	good := Chain{}
	good.Add(Named("set"), [][]byte{[]byte("v")})
	contexts := Chain{}
	contexts.Add(Named("set"), [][]byte{[]byte("v")})
	contexts.Add(Named("vget"), nil)
	for name, args := range map[string][][]byte{
		"too few arguments": good.Args[:1], "no head": {nil}, "half a head": {{0, 17}}, "contexts": contexts.Args,
	} {
		c := s.try("get", "k")
		c.Code, c.Args = chainCode|Writes, args
		c.Run()
		if c.Reply.Form != Error || len(c.Dots) != 0 {
			t.Errorf("%s: %+v", name, c.Reply)
		}
	}
}

func TestChainRepliesAreBounded(t *testing.T) {
	defer func(n int) { maxReplies = n }(maxReplies)
	maxReplies = 16
	s := newStore(t)
	s.do("set", "k", "12345")
	if _, got := s.chain("get", "strlen", "get", "set x"); got != `"12345" 5 "12345" OK` {
		t.Error(got)
	}
	s.do("set", "k", "123456")
	var b Chain
	b.Add(Named("set"), [][]byte{[]byte("654321")})
	b.Add(Named("get"), nil)
	b.Add(Named("strlen"), nil)
	b.Add(Named("get"), nil)
	c := s.try("get", "k")
	c.Code, c.Args = b.Code, b.Args
	c.Run()
	if c.Reply.Form != Error || len(c.Dots) > 0 {
		t.Errorf("%+v, and %d dots", c.Reply, len(c.Dots))
	}
}

// A command from a later version returns an error, and the other commands of its chain still run.
func TestAChainWithACommandOfALaterVersion(t *testing.T) {
	s := newStore(t)
	b := Chain{}
	b.Add(Named("set"), [][]byte{[]byte("v")})
	b.Add(Writes|0x7000, [][]byte{[]byte("what"), []byte("ever")})
	b.Add(Named("get"), nil)
	c := s.try("get", "k")
	c.Code, c.Args = b.Code, b.Args
	c.Run()
	var got []string
	for rest := c.Reply.Value; len(rest) > 0; {
		reply, after, ok := DecodeReply(rest)
		if !ok {
			t.Fatalf("%q", rest)
		}
		got, rest = append(got, show(reply)), after
	}
	if want := []string{"OK", errNotHere, `"v"`}; !slices.Equal(got, want) || len(c.Dots) != 1 {
		t.Errorf("%q, %d dots", got, len(c.Dots))
	}
}
