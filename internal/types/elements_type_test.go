package types

import "testing"

// The other type was written between the two elements.
func TestARemovalKeepsTheVisibleType(t *testing.T) {
	for _, c := range []struct{ older, newer, removal, count string }{
		{"rpush k 1", "rpush k 2", "rpop k", "llen k"},
		{"rpush k 1", "lpush k 2", "ltrim k 1 1", "llen k"},
		{"sadd k 1", "sadd k 2", "srem k 2", "scard k"},
		{"hset k 1 v", "hset k 2 v", "hdel k 2", "hlen k"},
		{"zadd k 1 a", "zadd k 2 b", "zpopmax k", "zcard k"},
		{"xadd k 1-1 f v", "xadd k 2-1 f v", "xdel k 2-1", "xlen k"},
	} {
		for _, hidden := range []string{"set k v", "incr k", "set k 1; incr k", "sadd k x", "rpush k x"} {
			if hidden[:4] == c.older[:4] {
				continue
			}
			a, b := sides(t)
			a.say(c.older)
			b.now++
			b.say(hidden)
			a.now += 2
			a.say(c.newer)
			meet("k", a, b)
			a.say(c.removal)
			meet("k", a, b)
			if onA, onB := a.say(c.count), b.say(c.count); onA != "1" || onB != "1" {
				t.Errorf("%s beside %s: the sides count %s and %s", c.removal, hidden, onA, onB)
			}
			if got := b.say("del k; incr k"); got != "1" {
				t.Errorf("%s beside %s: a new counter is %s", c.removal, hidden, got)
			}
		}
	}
}

func TestARemovalKeepsATypeThatStaysHidden(t *testing.T) {
	a, b := sides(t)
	a.say("set k v")
	b.now++
	b.say("rpush k 1 2")
	meet("k", a, b)
	b.say("rpop k")
	if n := b.rows["k"].LiveCount(b.now); n != 2 {
		t.Errorf("the row has %d values, want the item and the string", n)
	}
}
