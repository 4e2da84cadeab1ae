package types

import (
	"strings"
	"testing"
)

func TestConditionalWrites(t *testing.T) {
	script(t, `
		set k one nx => OK
		set k two nx => (nil)
		set k two nx get => "one"
		get k => "one"
		setnx k two => 0
		getdel k => "one"
		getdel k => (nil)
		set k three NX get => (nil)
		get k => "three"
		delifeq k one => 0
		delifeq k three => 1
		delifeq k three => 0
		setnx k four => 1
		del k => 1
		set k five nx px 1500 => OK
		pttl k => 1500
		set k six nx px 0 => ERR invalid expire time in 'set' command
	`)
}

// Each lock holder gets a larger fencing token than the previous one, whether that lock was released or expired.
func TestFencingTokensGrow(t *testing.T) {
	script(t, `
		fence k => (nil)
		set k one nx px 1500 => OK
		fence k two => (nil)
		fence k a b => ERR wrong number of arguments for 'fence' command
		hset h f v => 1
		fence h => WRONGTYPE Operation against a key holding the wrong kind of value
	`)
	s, last := newStore(t), ""
	for _, release := range []string{"del k", "delifeq k token", "later 2000", "getdel k"} {
		s.script("set k token nx px 1500 => OK")
		now := s.do("fence", "k", "token")
		if len(now) < len(last) || now <= last {
			t.Errorf("%s, and %s before", now, last)
		}
		last = now
		if words := strings.Fields(release); words[0] == "later" {
			s.now += 2000
		} else {
			s.do(words[0], words[1], words[2:]...)
		}
	}
}

// On the minority side of a network partition, a former holder can change the TTL after the lock has a new holder.
func TestATTLChangeKeepsTheFencingNumber(t *testing.T) {
	s := newStore(t)
	s.do("set", "k", "mine", "nx", "px", "5000")
	first := s.do("fence", "k", "mine")
	for _, renewal := range [][]string{{"pexpire", "9000"}, {"set", "mine", "ifeq", "mine", "px", "9000"}} {
		s.now += 100
		s.do(renewal[0], "k", renewal[1:]...)
		if got := s.do("fence", "k", "mine"); got != first {
			t.Errorf("FENCE is %s after %v, and was %s", got, renewal, first)
		}
	}
	s.do("set", "k", "yours", "ifeq", "mine", "px", "9000")
	if got := s.do("fence", "k", "yours"); got <= first {
		t.Errorf("FENCE is %s for the next holder, and was %s", got, first)
	}
}

func TestAReleaseRemovesEveryCopyOfTheToken(t *testing.T) {
	for _, release := range [][]string{{"delifeq", "t"}, {"delex", "ifeq", "t"}} {
		a, b := sides(t)
		a.say("set k t px 30000")
		meet("k", a, b)
		a.say("pexpire k 40000")
		b.now++
		b.say("pexpire k 40000")
		meet("k", a, b)
		if got := a.do(release[0], "k", release[1:]...); got != "1" {
			t.Errorf("%s replies %s", release[0], got)
		}
		meet("k", a, b)
		if got := b.say("get k"); got != "(nil)" {
			t.Errorf("after %s the value is %s", release[0], got)
		}
	}
}
