package types

import (
	"testing"

	"shoal/internal/causal"
)

func TestANewTTLKeepsTheVisibleType(t *testing.T) {
	for _, hidden := range []string{"set k v", "incr k", "set k 1; incr k"} {
		a, b := sides(t)
		a.say(hidden)
		b.now++
		b.say("hset k f 1")
		meet("k", a, b)
		for _, command := range []string{"exists k", "expire k 100", "persist k"} {
			if got := a.say(command + "; hget k f"); got != `"1"` {
				t.Errorf("%s, after %s: %s", hidden, command, got)
			}
		}
	}
}

// The other side's change of the TTL is the newest command, but the value that it changes is hidden.
func TestAStringDoesNotTakeAnotherVersionsTTL(t *testing.T) {
	for _, c := range []struct{ hidden, visible, change, want string }{
		{"set k 10", "set k 20", "expire k 25", "-1"},
		{"set k 10", "set k 20 ex 500", "expire k 25", "500"},
		{"set k 10 ex 25", "set k 20 ex 500", "persist k", "500"},
		{"set k 10", "set k 20; incr k", "expire k 25", "-1"},
		{"incr k", "set k 20", "expire k 25", "-1"},
	} {
		for _, next := range []string{"get k", "append k 0", "set k 30 keepttl", "incr k"} {
			a, b := sides(t)
			a.say(c.hidden)
			b.now++
			b.say(c.visible)
			a.now += 2
			a.say(c.change)
			meet("k", a, b)
			saved, _ := SaveRow(nil, b.rows["k"], b.now)
			saved, _, _ = CollapseSaved(saved)
			if kept, err := loadRow(saved); err != nil || (kept[0].Expiry == 0) != (c.want == "-1") {
				t.Errorf("%+v: a switch to strong keeps %+v, %v", c, kept, err)
			}
			if got := b.say("ttl k"); got != c.want {
				t.Errorf("%+v: the TTL is %s", c, got)
			}
			b.say(next)
			b.now += 30_000
			if b.say("exists k") != "1" {
				t.Errorf("%+v: the key expires after %s", c, next)
			}
		}
	}
}

func TestTTLShowsWhenAStringEndsAfterConcurrentChanges(t *testing.T) {
	for longer, want := range map[string]string{"expire k 900": "900", "persist k": "-1"} {
		a, b := sides(t)
		a.say("set k v ex 100")
		meet("k", a, b)
		a.say(longer)
		b.now++
		b.say("expire k 7")
		meet("k", a, b)
		got := b.say("ttl k")
		b.now += 8000
		if exists := b.say("exists k"); got != want || exists != "1" {
			t.Errorf("beside %s, the TTL is %s, and 8 s later EXISTS returns %s", longer, got, exists)
		}
	}
}

func TestASavedHashStaysVisibleByAFieldsTTL(t *testing.T) {
	for _, hidden := range []string{"set k v", "rpush k x"} {
		a, b := sides(t)
		a.say("hset k f 1")
		b.now++
		b.say(hidden)
		a.now += 2
		a.say("hexpire k 900 fields 1 f")
		meet("k", a, b)
		saved, _ := SaveRow(nil, a.rows["k"], a.now)
		saved, _, _ = CollapseSaved(saved)
		kept, err := loadRow(saved)
		if shown := a.say("hget k f"); shown != `"1"` || err != nil || kept[0].Kind != causal.KindHash {
			t.Errorf("beside %s, HGET returns %s, and a switch to strong keeps %+v, %v", hidden, shown, kept, err)
		}
	}
}
