package types

import (
	"bytes"
	"strings"
	"testing"

	"shoal/internal/causal"
)

// The names and their order are Redis's.
func TestEventsOfCommands(t *testing.T) {
	s := newStore(t)
	s.call.Rules.Events = AllEvents | NewEvents
	for _, x := range []struct{ call, events string }{
		{"set k 1", "new set"},
		{"set k 1", "set"},
		{"set k 1 ex 10", "set expire"},
		{"set k 1 keepttl", "set"},
		{"set k 1 nx", ""},
		{"get k", ""},
		{"setex k 10 1", "set expire"},
		{"getset k 1", "set"},
		{"incr k", "incrby"},
		{"decrby k 2", "incrby"},
		{"incrbyfloat k 1.5", "incrbyfloat"},
		{"append k 5", "append"},
		{"setrange k 0 1", "setrange"},
		{"expire k 10", "expire"},
		{"expire k 10 nx", ""},
		{"getex k ex 20", "expire"},
		{"getex k persist", "persist"},
		{"persist k", ""},
		{"del k", "del"},
		{"del k", ""},
		{"incr k", "new incrby"},
		{"expire k -1", "del"},
		{"setnx k 1", "new set"},
		{"setnx k 1", ""},
		{"getdel k", "del"},
		{"set lock me px 100", "new set expire"},
		{"delifeq lock you", ""},
		{"delifeq lock me", "del"},
	} {
		args := strings.Fields(x.call)
		s.do(args[0], args[1], args[2:]...)
		var names []string
		for _, e := range s.call.Events {
			names = append(names, e.Name)
		}
		if got := strings.Join(names, " "); got != x.events {
			t.Errorf("%s: %q, want %q", x.call, got, x.events)
		}
	}
}

// Redis deletes the target of these commands first. Other commands overwrite it.
func TestAKeyThatIsRenamedCopiedOrRestoredOverAnotherIsNew(t *testing.T) {
	for _, x := range []struct{ call, events string }{
		{"rename {k}a {k}b", "new"}, {"copy {k}a {k}b replace", "new"}, {"restore {k}b 0 DUMP replace", "new"},
		{"rename {k}a {k}c", "new"}, {"bitop not {k}b {k}a", ""},
	} {
		s := newStore(t)
		s.say("set {k}a 1; set {k}b 2")
		s.call.Rules.Events = NewEvents
		words := bytes.Fields([]byte(x.call))
		code, key, args := Named(string(words[0])), []byte(nil), words[1:]
		if code.Command().Across == nil {
			key, args = args[0], args[1:]
			args[1] = s.try("dump", "{k}a").Reply.Value
		}
		got := ""
		for _, e := range s.together(func(space *Space) { space.Do(code, key, args) }).Events {
			got += e.Name
		}
		if got != x.events {
			t.Errorf("%s: %q, want %q", x.call, got, x.events)
		}
	}
}

func TestOnlyWantedEventsAreKept(t *testing.T) {
	s := newStore(t)
	s.do("set", "k", "v", "ex", "10")
	if len(s.call.Events) != 0 {
		t.Error("events that nobody wants")
	}
	s.call.Rules.Events = GenericEvents
	s.do("set", "k", "v", "ex", "10")
	if got := s.call.Events; len(got) != 1 || got[0] != (Event{GenericEvents, "expire"}) {
		t.Errorf("%v", got)
	}
}

// If no "expired" event was emitted for a key yet, it is emitted when the next value replaces the key.
func TestExpiredEventIsEmittedOnce(t *testing.T) {
	s := newStore(t)
	s.call.Rules.Events = ExpiredEvents
	for _, x := range []struct {
		after, reported int64
		tells           int
	}{{99, 0, 0}, {101, 0, 1}, {5000, 99, 1}, {5000, 100, 0}} {
		s.do("set", "k", "v", "px", "100")
		c := s.try("set", "k", "w")
		c.Now, c.ExpiryReported = s.now+x.after, s.now+x.reported
		c.Run()
		if len(c.Events) != x.tells {
			t.Errorf("%d ms later, reported up to %d ms: %v", x.after, x.reported, c.Events)
		}
	}
}

// A chain emits the same events as its commands run one by one.
func TestEventsOfAChain(t *testing.T) {
	s := newStore(t)
	s.call.Rules.Events = AllEvents | NewEvents
	var b Chain
	b.Add(Named("set"), [][]byte{[]byte("v")})
	b.Add(Named("get"), nil)
	b.Add(Named("del"), nil)
	b.Add(Named("set"), [][]byte{[]byte("w")})
	c := &s.call
	c.Code, c.Key, c.Args = b.Code, []byte("k"), b.Args
	c.Snapshot = Snapshot{Now: s.now, Last: causal.Dot{Actor: s.r.ActorID}, Clock: &s.r.Clock}
	c.Run()
	got := ""
	for _, e := range c.Events {
		got += e.Name + " "
	}
	if got != "new set del new set " {
		t.Error(got)
	}
}

func TestLettersOfEvents(t *testing.T) {
	for in, want := range map[string]string{
		"": "", "KEA": "AKE", "gKE": "gKE", "$lshzxeKE": "$lshzxeKE", "KEAn": "AKE", "Kn": "nK", "g$lshzxetdE": "AE",
	} {
		if e, ok := ParseEvents(in); !ok || e.String() != want {
			t.Errorf("%s: %s, want %s", in, e, want)
		}
	}
	for _, bad := range []string{"q", "KEAm"} {
		if _, ok := ParseEvents(bad); ok {
			t.Errorf("%s is taken", bad)
		}
	}
}

func TestEventsOfSeveralKeys(t *testing.T) {
	s := newStore(t)
	s.call.Rules.Events = AllEvents
	space := s.together(func(x *Space) {
		run(x, "set {k}a v")
		run(x, "del {k}b")
		run(x, "incr {k}c")
	})
	got := ""
	for _, e := range space.Events {
		got += string(e.Key) + ":" + e.Name + " "
	}
	if got != "{k}a:set {k}c:incrby " {
		t.Error(got)
	}
}
