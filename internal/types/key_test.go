package types

import (
	"bytes"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"

	"shoal/internal/causal"
	"shoal/ring"
)

// store is one replica with one coordinator. It stores the rows that commands return.
type store struct {
	t    testing.TB
	now  int64
	rows map[string]causal.Row
	r    causal.Replica
	hlc  uint64
	call Call

	absences  Absences
	adoptions uint64
	settled   causal.Actor // see Snapshot.Horizon

	large bool // store every collection in the large representation
}

const testNow = 1_700_000_000_000

func newStore(t testing.TB) *store {
	s := &store{t: t, now: testNow, rows: map[string]causal.Row{}, r: causal.Replica{ActorID: 0xa}}
	s.call.Rules = &Rules{Siblings: 3, Signer: ContextSigner{OriginID: []byte("c"), Secret: []byte("s")}}
	s.call.Rules.Level = ring.LatestLevel
	return s
}

// try runs a command on one key and stores nothing.
func (s *store) try(name, key string, args ...string) *Call {
	s.t.Helper()
	cmd := Named(name).Command()
	if n := len(args) + 2; n != cmd.Arity && (cmd.Arity > 0 || n < -cmd.Arity) {
		s.t.Fatalf("%s with %d arguments", name, n)
	}
	c := &s.call
	c.Code, c.Key, c.Args = cmd.Code, []byte(key), nil
	for _, a := range args {
		c.Args = append(c.Args, []byte(a))
	}
	c.Code = cmd.For(append([][]byte{[]byte(name), c.Key}, c.Args...)).Code
	c.Snapshot = Snapshot{
		Row: s.rows[key], Now: s.now, HLC: s.hlc, Last: causal.Dot{Actor: s.r.ActorID, Seq: s.r.Seq}, Clock: &s.r.Clock,
		Ticket: s.absences.Ticket, Adoptions: s.adoptions, Sealed: s.r.Clock.Horizon(), Horizon: s.settled,
	}
	c.Run()
	return c
}

// do runs a command and stores its write.
func (s *store) do(name, key string, args ...string) string {
	s.t.Helper()
	c := s.try(name, key, args...)
	s.keep(c)
	return show(c.Reply)
}

func (s *store) keep(c *Call) {
	if len(c.Dots) == 0 {
		return
	}
	if !c.Code.Write() {
		s.t.Errorf("%s is no write and wrote", c.Code.Command().Name)
	}
	for _, d := range c.Dots {
		if next := s.r.Next(); next != d {
			s.t.Fatalf("%s wrote %v instead of %v", c.Code.Command().Name, d, next)
		}
	}
	s.r.Mark(c.Dots)
	s.absences.Written(c.Key)
	row := c.After
	row.Vector = row.Vector.Sealed(s.settled)
	if s.large {
		row = row.Settled().ToLarge(1)
	}
	s.rows[string(c.Key)], s.hlc = row, c.Stamp
}

// show writes a reply as redis-cli does.
func show(r Reply) string {
	switch r.Form {
	case Null:
		return "(nil)"
	case OK:
		return "OK"
	case Int:
		return fmt.Sprint(r.Int)
	case Bulk:
		return fmt.Sprintf("%q", r.Value)
	case Simple, Raw:
		return string(r.Value)
	case Tree:
		text, _ := showTree(r.Value)
		return text
	}
	return r.Err
}

// showTree formats the first value of a Tree: strings verbatim, lists in brackets, and pairs as a:b.
func showTree(b []byte) (text string, rest []byte) {
	end := bytes.IndexByte(b, '\n') + 1
	kind, line, rest := b[0], string(b[1:end-2]), b[end:]
	n, _ := strconv.Atoi(line)
	switch kind {
	case '$':
		return string(rest[:n]), rest[n+2:]
	case '_', 'N':
		return "(nil)", rest
	case 'T':
		return showTree(rest)
	case '*', '~', '%', 'P', 'M':
		list := make([]string, n)
		for i := range list {
			list[i], rest = showTree(rest)
			if kind == '%' || kind == 'P' || kind == 'M' {
				var value string
				value, rest = showTree(rest)
				list[i] += ":" + value
			}
		}
		return "[" + strings.Join(list, " ") + "]", rest
	}
	return line, rest
}

// script runs lines of the form "command key arguments => reply". An argument "" is the empty string, and "later 100"
// lets 100 ms pass. They run twice: a large collection answers what a small one does, but for the order of sets.
func script(t *testing.T, lines string) {
	t.Helper()
	for _, large := range []bool{false, true} {
		s := newStore(t)
		s.large = large
		s.script(lines)
	}
}

func (s *store) script(lines string) {
	s.t.Helper()
	for line := range strings.Lines(lines) {
		command, want, _ := strings.Cut(strings.TrimSpace(line), " => ")
		words := strings.Fields(command)
		if len(words) == 0 {
			continue
		}
		for i, w := range words {
			if w == `""` {
				words[i] = ""
			}
		}
		if words[0] == "later" {
			var ms int64
			_, _ = fmt.Sscan(words[1], &ms)
			s.now += ms
			continue
		}
		if got := s.do(words[0], words[1], words[2:]...); got != want &&
			!(s.large && (words[0] == "smembers" || words[0] == "spop") && sameWords(got, want)) {
			s.t.Errorf("%s (large: %v)\n   got  %s\n   want %s", command, s.large, got, want)
		}
	}
}

func sameWords(a, b string) bool {
	list := func(s string) []string { return slices.Sorted(slices.Values(strings.Fields(strings.Trim(s, "[]")))) }
	return slices.Equal(list(a), list(b))
}

func TestKeys(t *testing.T) {
	script(t, `
		exists k => 0
		del k => 0
		type k => none
		set k v => OK
		exists k => 1
		touch k => 1
		type k => string
		del k => 1
		del k => 0
		get k => (nil)
		set k w => OK
		unlink k => 1
		exists k => 0
	`)
}
