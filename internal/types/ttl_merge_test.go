package types

import (
	"bytes"
	"fmt"
	"math/rand"
	"strings"
	"testing"

	"shoal/internal/causal"
	"shoal/ring"
	"shoal/test/golden"
)

// keepsTTL has, for each type, a write that leaves the TTL alone in Redis. %d makes each call add something new.
var keepsTTL = []string{"incr k", "hset k f%d v", "sadd k m%d", "zadd k 1 m%d", "rpush k i%d", "xadd k * f %d"}

// owners is three replicas of the key k that share a clock.
type owners struct {
	t      *testing.T
	stores [3]*store
	write  string
	writes int
}

func forEachType(t *testing.T, run func(o func() *owners)) {
	for _, write := range keepsTTL {
		for _, large := range []bool{false, true} {
			t.Run(fmt.Sprintf("%s, large %v", write[:4], large), func(t *testing.T) {
				run(func() *owners {
					o := &owners{t: t, write: write}
					for i := range o.stores {
						o.stores[i] = newStore(t)
						o.stores[i].r.ActorID, o.stores[i].large = causal.Actor(0xa+i), large
					}
					return o
				})
			})
		}
	}
}

func (o *owners) wait(ms int64) {
	for _, s := range o.stores {
		s.now += ms
	}
}

// play runs steps such as "a write", "b pexpire k 100", "wait 50" and "meet", one millisecond apart.
func (o *owners) play(steps string) {
	for step := range strings.SplitSeq(steps, "; ") {
		o.wait(1)
		switch who, what, _ := strings.Cut(step, " "); {
		case who == "meet":
			o.meet()
		case who == "wait":
			ms, _ := ParseInt([]byte(what))
			o.wait(ms)
		case what == "write":
			o.writes++
			o.stores[who[0]-'a'].say(strings.Replace(o.write, "%d", fmt.Sprint(o.writes), 1))
		default:
			o.stores[who[0]-'a'].say(what)
		}
	}
}

func (o *owners) meet() {
	for range 2 {
		for i, s := range o.stores {
			s.receive(o.stores[(i+1)%3].rows["k"].Flat())
		}
	}
}

// receive merges a row or a delta, and stores the result through its encoding.
func (s *store) receive(in causal.Row) {
	got := s.r.Admit(s.r.View(s.rows["k"]), in)
	s.r.Mark(got.Fresh)
	row := got.Row.Settled()
	if s.large {
		row = row.ToLarge(1)
	}
	row, err := causal.DecodeRow(row.Append(nil))
	if err != nil {
		s.t.Fatal(err)
	}
	s.rows["k"] = row
}

// mergeInEveryOrder checks that Merge is commutative, associative and idempotent on the owners' rows, down to the
// expiry of each version.
func (o *owners) mergeInEveryOrder() {
	o.t.Helper()
	var first []byte
	for _, order := range [][3]int{{0, 1, 2}, {0, 2, 1}, {1, 0, 2}, {1, 2, 0}, {2, 0, 1}, {2, 1, 0}} {
		x, y, z := o.stores[order[0]].rows["k"], o.stores[order[1]].rows["k"], o.stores[order[2]].rows["k"]
		all := causal.Merge(causal.Merge(x, y), z)
		for _, row := range []causal.Row{all, causal.Merge(x, causal.Merge(y, z)), causal.Merge(y, all)} {
			if b := row.Append(nil); first == nil {
				first = b
			} else if !bytes.Equal(b, first) {
				o.t.Fatalf("the order %v gives another row: %+v", order, row)
			}
		}
	}
}

// deadline returns when the key ends, in ms from the start of the test: -1 for never, -2 if it is gone. It checks that
// all owners agree, and that the key really ends then.
func (o *owners) deadline() (at int64) {
	o.t.Helper()
	for i, s := range o.stores {
		here, _ := ParseInt([]byte(s.say("pexpiretime k")))
		if ends := max(here, 0); here != noSuchKey && s.rows["k"].ExpiresAt() != ends && o.write != "incr k" {
			o.t.Fatalf("owner %d reports %d, but the row expires at %d", i, here, s.rows["k"].ExpiresAt())
		}
		if here > 0 {
			here -= testNow
		}
		if i > 0 && here != at {
			o.t.Fatalf("the owners report the deadlines %d and %d", at, here)
		}
		at = here
	}
	return at
}

func TestTTLsMergeInEveryOrder(t *testing.T) {
	const in100, in500 = "pexpireat k 1700000000100", "pexpireat k 1700000000500"
	for name, x := range map[string]struct {
		steps string
		want  int64
	}{
		"a later write":          {"b " + in100 + "; a write", 100},
		"an earlier write":       {"a write; b " + in100, 100},
		"writes on all sides":    {"b " + in100 + "; a write; c write; b write", 100},
		"merged after the end":   {"b " + in100 + "; a write; wait 200", noSuchKey},
		"an extension":           {"a " + in100 + "; meet; b " + in500 + "; a write", 500},
		"a shortening":           {"a " + in500 + "; meet; b " + in100 + "; a write", 100},
		"the newer of two":       {"a " + in500 + "; b " + in100 + "; c write", 100},
		"PERSIST":                {"a " + in100 + "; meet; b persist k; a write", neverExpires},
		"EXPIRE after PERSIST":   {"a " + in500 + "; meet; b persist k; c " + in100 + "; b write", 100},
		"DEL and EXPIRE":         {"a write; meet; b del k; b write; meet; a " + in100 + "; c write", 100},
		"created again":          {"a " + in100 + "; a del k; a write", neverExpires},
		"created beside a write": {"a " + in100 + "; meet; b del k; b write; a write", neverExpires},
		"created after the end":  {"a " + in100 + "; meet; wait 200; b write", neverExpires},
		"a stale owner":          {"a del k; meet; a write; a " + in100 + "; wait 200; b write", neverExpires},
	} {
		t.Run(name, func(t *testing.T) {
			forEachType(t, func(newOwners func() *owners) {
				o := newOwners()
				o.play("a write; meet; " + x.steps)
				o.mergeInEveryOrder()
				o.meet()
				if got := o.deadline(); got != x.want {
					o.t.Fatalf("the deadline is %d instead of %d", got, x.want)
				}
				want := int64(noSuchKey)
				if x.want == neverExpires {
					want = neverExpires
				}
				o.wait(max(x.want, 1000) + testNow - o.stores[0].now)
				if o.deadline() != want {
					o.t.Fatalf("the deadline is %d in the end", o.deadline())
				}
			})
		})
	}
}

// A side that misses the TTL keeps writing past the deadline. Its counter is the old one and ends, so that a rate
// limiter starts again. Its late elements form a new key, as in Redis.
func TestWritesAfterAMissedDeadline(t *testing.T) {
	forEachType(t, func(newOwners func() *owners) {
		o, want := newOwners(), int64(neverExpires)
		if o.write == "incr k" {
			want = noSuchKey
		}
		o.play("a write; meet; b pexpire k 100; a write; wait 200; a write; meet")
		if got := o.deadline(); got != want {
			o.t.Fatalf("the deadline is %d instead of %d", got, want)
		}
		if strings.HasPrefix(o.write, "rpush") && o.stores[1].say("lindex k 0") != `"i3"` {
			o.t.Fatal("an item from before the deadline is left")
		}
	})
}

// A node with a fast clock has pushed the timestamps beyond the deadline.
func TestATimestampBeyondTheDeadlineKeepsTheTTL(t *testing.T) {
	forEachType(t, func(newOwners func() *owners) {
		o := newOwners()
		o.play("a write; a pexpireat k 1700000000100")
		o.stores[0].hlc = (testNow + 400) << 16
		o.play("a write; a write; meet")
		if o.deadline() != 100 {
			o.t.Fatalf("the deadline is %d", o.deadline())
		}
	})
}

// An owner receives the key's successor before the flush that dropped the TTL.
func TestAFlushedTTLCoversNothing(t *testing.T) {
	forEachType(t, func(newOwners func() *owners) {
		o := newOwners()
		o.play("a write; a pexpire k 100; meet")
		a, b, c := o.stores[0], o.stores[1], o.stores[2]
		dropped := a.r.Clock.Clone()
		a.r.Flush(&dropped)
		delete(a.rows, "k")
		a.r.ActorID, a.r.Seq = 0xd, 0
		o.play("a write")
		b.receive(a.rows["k"].Flat())
		c.r.Flush(&dropped)
		c.receive(b.rows["k"].Flat())
		b.r.Flush(&dropped)
		b.rows["k"] = b.r.View(b.rows["k"])
		if o.deadline() != neverExpires {
			o.t.Fatalf("the deadline is %d", o.deadline())
		}
	})
}

func TestTTLsOfWholeKeyWrites(t *testing.T) {
	for _, x := range []struct{ before, left, right, want string }{
		{"", "set k 0 px 100", "incr k", "0"},
		{"set k 5", "pexpire k 100", "incr k", "0"},
		{"incr k", "getex k px 100", "incrbyfloat k 0.5", "0"},
		{"incr k; pexpire k 100", "set k 7", "incr k", "1"},
		{"", "hset {k}x f 1; pexpire {k}x 100; rename {k}x k", "hset k g 1", "0"},
		{"hset k f 1; pexpire k 100", "hset {k}x f 1; copy {k}x k replace", "hset k g 1", "1"},
		{"hset k f 1; pexpire k 100", "set k v", "hget k f", "1"},
		{"sadd k a; pexpire k 100", "sadd {k}x b; sunionstore k {k}x", "scard k", "1"},
		{"sadd k a; pexpire k 100", "srem k a; sadd k b", "scard k", "1"},
	} {
		for _, large := range []bool{false, true} {
			a, b := sides(t)
			a.large, b.large = large, large
			if x.before != "" {
				a.say(x.before)
			}
			meet("k", a, b)
			a.now, b.now = a.now+1, b.now+2
			a.say(x.left)
			b.say(x.right)
			meet("k", a, b)
			a.now, b.now = a.now+200, b.now+200
			if left, right := a.say("exists k"), b.say("exists k"); left != x.want || right != x.want {
				t.Errorf("%v, large %v: EXISTS is %s and %s after the deadline", x, large, left, right)
			}
		}
	}
}

func TestRestoreSetsATTLThatCoversConcurrentWrites(t *testing.T) {
	a, b := sides(t)
	a.do("hset", "x", "f", "1")
	a.do("restore", "k", "100", string(a.try("dump", "x").Reply.Value))
	b.now++
	b.say("hset k g 1")
	meet("k", a, b)
	if a.say("pttl k") != "100" {
		t.Errorf("PTTL is %s", a.say("pttl k"))
	}
}

// Concurrent removals leave an empty collection whose TTL nobody has closed. One owner may collect it before another.
func TestACollectionEmptiedByAMergeKeepsNoTTL(t *testing.T) {
	a, b := sides(t)
	a.say("sadd k x y; pexpire k 5000")
	meet("k", a, b)
	a.say("srem k x")
	b.say("srem k y")
	meet("k", a, b)
	a.rows["k"] = a.rows["k"].Uncollectable(a.now)
	if at := a.rows["k"].GarbageAt(); at != a.now+5000 {
		t.Errorf("the TTL version is garbage at %d", at)
	}
	a.say("sadd k z")
	meet("k", a, b)
	if b.say("ttl k") != "-1" {
		t.Error("the new key has inherited the TTL")
	}
}

// A deletion has beaten a concurrent EXPIRE. One owner collects both, and then creates the key again.
func TestOwnersAgreeOnAKeyCreatedAfterOneCollection(t *testing.T) {
	for _, race := range []string{"a pexpire k 500; b del k", "b del k; a pexpire k 500"} {
		forEachType(t, func(newOwners func() *owners) {
			o := newOwners()
			o.play("a write; meet; " + race + "; meet")
			o.stores[2].collect()
			o.play("c write; meet")
			if got := o.deadline(); got != neverExpires && o.write == "incr k" {
				o.t.Fatalf("%s: the new counter ends at %d", race, got)
			}
		})
	}
}

// An EXPIRE is concurrent with a DEL of a counter, and perhaps with the INCR that creates it again.
func TestWhenANewCounterGetsAConcurrentTTL(t *testing.T) {
	const expire = "b pexpireat k 1700000000100"
	for steps, want := range map[string]int64{
		"a del k; " + expire + "; a write":           100,
		"a del k; a write; " + expire:                100,
		expire + "; a del k; a write":                neverExpires,
		"a del k; " + expire + "; wait 200; a write": neverExpires,
		"a del k; " + expire + "; meet; a write":     neverExpires,
	} {
		forEachType(t, func(newOwners func() *owners) {
			o := newOwners()
			if o.write != "incr k" {
				return
			}
			o.play("a write; meet; " + steps + "; meet")
			if got := o.deadline(); got != want {
				o.t.Errorf("%s: the new counter ends at %d, want %d", steps, got, want)
			}
		})
	}
}

// Owners write, exchange rows and deltas, and collect garbage at different times. In the end they must agree.
func TestTTLsConvergeWithGarbageCollection(t *testing.T) {
	steps := []string{"write", "write", "write", "pexpire k 20", "pexpire k 200", "persist k", "del k"}
	forEachType(t, func(newOwners func() *owners) {
		for seed := range int64(40) {
			o, r := newOwners(), rand.New(rand.NewSource(seed))
			for range 40 {
				i := r.Intn(3)
				s, other := o.stores[i], o.stores[(i+1+r.Intn(2))%3]
				switch x := r.Intn(12); {
				case x < 7:
					o.play(string(rune('a'+i)) + " " + steps[x])
				case x < 10:
					other.receive(s.rows["k"].Flat())
				case x < 11:
					o.wait(30)
				default:
					o.meet() // a row is collected only when all owners have it
					s.collect()
				}
			}
			o.meet()
			for range 3 {
				o.deadline()
				if a, b := o.stores[0], o.stores[1]; a.rows["k"].LiveDigest(a.now) != b.rows["k"].LiveDigest(b.now) {
					o.t.Fatalf("seed %d: the owners differ: %+v and %+v", seed, a.rows["k"].Flat(), b.rows["k"].Flat())
				}
				o.wait(100)
			}
		}
	})
}

// collect removes the garbage of a row as the collector does: a counter or a large collection only as a whole.
func (s *store) collect() {
	row := s.rows["k"]
	if left := row.Outline().Uncollectable(s.now); row.GarbageAt() <= s.now &&
		(left.Empty() || !row.Large() && row.Visible(s.now) != nil && row.Visible(s.now).Kind.Element()) {
		s.rows["k"] = left
	}
}

// Until all members are upgraded, rows keep the form and the meaning that earlier releases gave them.
func TestFeatureLevel2KeepsTheOldRule(t *testing.T) {
	corpus := golden.Open(t, "testdata/merged-ttls")
	forEachType(t, func(newOwners func() *owners) {
		o := newOwners()
		for _, s := range o.stores {
			s.call.Rules.Level = ring.Level2
		}
		o.play("a write; meet; b pexpire k 100; a write; meet")
		for _, v := range o.stores[0].rows["k"].Flat().Versions {
			if v.Flags != 0 {
				o.t.Fatalf("a version has flags: %+v", v)
			}
		}
		for _, s := range o.stores {
			s.call.Rules.Level = ring.Level3
		}
		o.wait(200)
		name := fmt.Sprint(o.write[:4], ", large ", o.stores[0].large)
		for _, form := range corpus.Forms(name, o.stores[0].rows["k"].Append(nil)) {
			row, err := causal.DecodeRow(form)
			for _, s := range o.stores {
				s.rows["k"] = row
			}
			if err != nil || o.deadline() != neverExpires {
				o.t.Fatalf("the deadline is %d (%v)", o.deadline(), err)
			}
		}
	})
}
