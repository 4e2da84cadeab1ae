package types

import (
	"fmt"
	"strings"
	"testing"

	"shoal/internal/causal"
	"shoal/ring"
)

// mark returns Watch's reply for key k.
func (s *store) mark() []byte {
	c := s.try("get", "k")
	c.Code, c.Args = Watch, nil
	c.Run()
	if !c.ReadsState || len(c.Dots) > 0 {
		s.t.Errorf("looked %v, %d dots", c.ReadsState, len(c.Dots))
	}
	return c.Reply.Value
}

// unless runs GET and SET new atomically if k is unchanged since the mark, and reports whether it was.
func (s *store) unless(mark []byte) bool {
	space, _ := s.group(map[string][]byte{"k": mark}, "get k", "set k new")
	if !space.ReadsState || (space.Reply.Form == Raw) != (len(space.Changes()) == 1) {
		s.t.Errorf("looked %v, changes %v, %+v", space.ReadsState, space.Changes(), space.Reply)
	}
	return space.Reply.Form == Raw
}

// happen runs commands that are separated by semicolons. The command "later" lets a second pass, and "collect" removes
// all rows, as a flush or garbage collection does.
func (s *store) happen(commands string) {
	s.t.Helper()
	for command := range strings.SplitSeq(commands, ";") {
		switch words := strings.Fields(command); {
		case len(words) == 0:
		case words[0] == "later":
			s.now += 1000
		case words[0] == "collect":
			clear(s.rows)
		default:
			cmd, key, args := Named(words[0]).Command(), []byte("k"), [][]byte{}
			for _, w := range words[1:] {
				args = append(args, []byte(w))
			}
			space := s.together(func(space *Space) { space.Run(cmd.Code, key, args) })
			if space.Reply.Form == Error {
				s.t.Fatalf("%s: %s", command, space.Reply.Err)
			}
		}
	}
}

// The commands have no key, which is k, except for XREADGROUP. Each history runs on small and large representations,
// with few and with many elements.
func TestWatchNoticesEveryWriteAndNothingElse(t *testing.T) {
	const (
		hash, set, sorted, list = "hset #", "sadd #", "zadd 1 #", "rpush #"
		stream                  = "xadd 1-* f #"
		group                   = "xgroup|create g 0; xreadgroup group g c count 1 streams k >"
	)
	for _, x := range []struct {
		fill, before, between string
		unchanged             bool
	}{
		{"", "", "", true},
		{"", "set v", "get; ttl; later", true},
		{"", "set v; del", "collect", true},
		{"", "set v px 100; later", "collect", true},
		{"", "", "set v", false},
		{"", "", "set v; del", false},
		{"", "", "set v; del; collect", false},
		{"", "", "set v px 100; later; collect", false},
		{"", "set v", "del", false},
		{"", "set v", "collect", false},
		{"", "set v", "set v", false},
		{"", "set v", "del; collect; set v", false},
		{"", "set v", "expire 10; persist", false},
		{"", "set v px 100", "later", false},
		{"", "incr", "incr; decr", false},
		{"", "setrange 5000 v", "setrange 1 v", false},

		{hash + " v", "", "hget m0; hdel absent", true},
		{hash + " v", "", "hset new v; hdel new", false},
		{hash + " v", "", "expire 10", false},
		{hash + " v", "expire 10", "persist", false},
		{hash + " v", "", "expire 10; persist", false},
		{hash + " v", "pexpire 100", "later", false},
		{hash + " v", "hpexpire 100 fields 1 m0", "later", false},
		{hash + " v", "hpexpire 100 fields 1 m0; later", "later", true},
		{hash + " v", "", "hexpire 10 fields 1 m0; hpersist fields 1 m0", false},
		{set, "", "sadd m0", true},
		{set, "", "sadd new; srem new", false},
		{sorted, "", "zadd 1 m0", true},
		{sorted, "", "zadd 0 job; zrem job", false},
		{list, "", "rpush new; rpop", false},

		{stream, "", group, true},
		{stream, group, "xreadgroup group g d streams k >; xack g 1-0", true},
		{stream, group, "xclaim g d 0 1-0; xautoclaim g e 0 0; xgroup|delconsumer g e", true},
		{stream, group, "xgroup|setid g $; xgroup|createconsumer g d; xgroup|destroy g", true},
		{stream, "expire 10; " + group, "xack g 1-0", true},
		{stream, group, "xadd 2-0 f v; xdel 2-0", false},
		{stream, group, "xdel 1-0", false},
		{stream, group, "xackdel g ids 1 1-0", false},
		{stream, "", "xtrim maxlen 1", false},
		{stream, "", "expire 10; persist", false},
		{stream, "expire 10", "expire 10", false},
		{stream, "expire 10", "persist", false},
		{stream, "expire 10; persist; xadd 2-0 f v", "expire 10; persist", false},
		{stream, "pexpire 100", "later", false},
		{"", "xgroup|create g 0 mkstream", "del; collect; xgroup|create g 0 mkstream", false},
		{"", "", "xgroup|create g 0 mkstream", false},
	} {
		for _, size := range []int{3, 100} {
			for _, large := range []bool{false, true} {
				s := newStore(t)
				s.large = large
				for i := range size {
					s.happen(strings.Replace(x.fill, "#", fmt.Sprint("m", i), 1))
				}
				s.happen(x.before)
				mark := s.mark()
				s.happen(x.between)
				if got := s.unless(mark); got != x.unchanged || len(mark) > markHead+3*markDot {
					t.Errorf("%+v, %d elements, large %v: unchanged is %v by the mark %x", x, size, large, got, mark)
				}
			}
		}
	}
}

func TestWatchNoticesASibling(t *testing.T) {
	s := newStore(t)
	s.do("set", "k", "v")
	mark := s.mark()
	s.vset("", "w")
	if s.unless(mark) {
		t.Error("the key counts as unchanged")
	}
}

// An owner that had not yet removed a flushed or deleted row keeps its dots in the vector of the new one.
func TestWatchIgnoresEarlierDotsThatReachTheVectorLater(t *testing.T) {
	const other = causal.Actor(0xb)
	for seq, unchanged := range map[uint64]bool{6: true, 7: true, 8: false} {
		s := newStore(t)
		s.r.Clock.AddRange(other, causal.Range{From: 1, To: 7})
		s.do("hset", "k", "f", "v")
		mark := s.mark()
		row := s.rows["k"]
		row.Vector = row.Vector.With(causal.Dot{Actor: other, Seq: seq})
		s.rows["k"] = row
		if got := s.unless(mark); got != unchanged {
			t.Errorf("the vector gains dot %d after a clock with 7, and unchanged is %v", seq, got)
		}
	}
}

func TestAMarkIsBoundedHoweverManyActorsHaveWritten(t *testing.T) {
	s := newStore(t)
	for i := range uint64(1000) {
		s.r.Clock.AddRange(causal.Actor(100+i), causal.Range{From: 1, To: 1 + i*7%1000})
	}
	m, _ := DecodeMark(s.mark())
	busiest := causal.Dot{Actor: 100 + 857, Seq: 1000}
	if len(m.Past) != maxPastActors || !m.Past.Covers(busiest) {
		t.Errorf("the mark has %v", m.Past)
	}
}

// The coordinator learns only the dot of a write whose row the other owners have collected.
func TestWatchOfAMissingKeyDistrustsOtherCoordinators(t *testing.T) {
	for name, event := range map[string]func(*store){
		"a clock was adopted":       func(s *store) { s.adoptions++ },
		"another actor coordinates": func(s *store) { s.r.ActorID, s.absences = 0xb, Absences{} },
	} {
		s := newStore(t)
		mark := s.mark()
		event(s)
		if s.unless(mark) {
			t.Errorf("%s, and the key counts as unchanged", name)
		}
	}
}

func TestAMarkOfAnEarlierReleaseAbortsTheTransaction(t *testing.T) {
	s := newStore(t)
	if s.unless(nil) {
		t.Error("an empty mark passes")
	}
	s.do("set", "k", "v")
	s.call.Rules.Level = ring.Level3
	if s.unless(s.try("get", "k").EvictMark()) {
		t.Error("a list of versions passes")
	}
}

func TestAbsencesAreBounded(t *testing.T) {
	var a Absences
	first, kept := a.Ticket([]byte("first")), a.Ticket([]byte("kept"))
	for i := range 3 * maxRecentAbsences {
		a.Ticket(fmt.Append(nil, i))
		if i%(maxRecentAbsences/2) == 0 && a.Ticket([]byte("kept")) != kept {
			t.Fatalf("a ticket is forgotten after %d other keys", maxRecentAbsences/2)
		}
	}
	if n := len(a.recent) + len(a.older); n > 2*maxRecentAbsences {
		t.Errorf("%d tickets are kept", n)
	}
	if a.Ticket([]byte("first")) == first {
		t.Error("a forgotten ticket is issued again")
	}
}
