package types

import (
	"math/rand"
	"strings"
	"testing"
)

// A removal clears the TTL that it has seen, and leaves a concurrent change of the TTL in force.
func TestARemovalClearsOnlyTheTTLThatItHasSeen(t *testing.T) {
	const in100, in500 = "pexpireat k 1700000000100", "pexpireat k 1700000000500"
	for steps, want := range map[string]int64{
		"a write; b del k":                                 neverExpires,
		"a write; b del k; a write":                        neverExpires,
		"a write; b del k; c del k; meet; c write":         neverExpires,
		"a write; a persist k; b del k":                    neverExpires,
		"a write; b " + in500 + "; b del k":                500,
		"a write; b " + in500 + "; b del k; meet; c write": 500,
		"a write; a " + in500 + "; b del k":                500,
		"a " + in500 + "; a write; b del k; a write":       500,
		"a write; a " + in500 + "; b del k; c del k":       500,
		"a write; a " + in500 + "; b del k; b write":       500,
		"a write; a " + in500 + "; b del k; meet; b write": 500,
	} {
		forEachCollection(t, func(newOwners func() *owners) {
			o := newOwners()
			o.play("a write; a " + in100 + "; meet; " + steps)
			o.mergeInEveryOrder()
			o.meet()
			if got := o.deadline(); got != want {
				o.t.Errorf("%s: the deadline is %d, want %d", steps, got, want)
			}
			if o.expiresInPart() {
				o.t.Errorf("%s: the elements have different deadlines", steps)
			}
		})
	}
}

func TestAReplacementClearsOnlyTheTTLThatItHasSeen(t *testing.T) {
	for _, replace := range []string{"rename {k}x k", "copy {k}x k replace", "sunionstore k {k}x"} {
		for other, want := range map[string]string{"sadd k b": "-1", "sadd k b; expire k 300": "300"} {
			for _, large := range []bool{false, true} {
				a, b := sides(t)
				a.large, b.large = large, large
				a.say("sadd k old; expire k 600")
				meet("k", a, b)
				b.now += 2
				b.say(other)
				a.now += 4
				alone := a.say("sadd {k}x a; " + replace + "; ttl k")
				meet("k", a, b)
				if ttl, members := a.say("ttl k"), a.say("scard k"); alone != "-1" || ttl != want || members != "2" {
					t.Errorf("%s beside %s: TTL %s, then %s with %s members", replace, other, alone, ttl, members)
				}
			}
		}
	}
}

func TestACounterKeepsItsTTLBesideALaterRemoval(t *testing.T) {
	forEachType(t, func(newOwners func() *owners) {
		o := newOwners()
		if o.write != "incr k" {
			return
		}
		o.play("a write; a pexpireat k 1700000000100; meet; a write; b del k; meet; c write; meet")
		if got := o.deadline(); got != 100 {
			o.t.Errorf("the deadline is %d", got)
		}
	})
}

// The write that gives a surviving key its TTL back must not undo an extension either.
func TestAWriteAfterARemovalLeavesAConcurrentExtension(t *testing.T) {
	forEachCollection(t, func(newOwners func() *owners) {
		o := newOwners()
		o.play("a write; meet; a write; b pexpireat k 1700000000100; b del k; meet")
		o.play("a pexpireat k 1700000000500; c write; meet")
		if got := o.deadline(); got != 500 {
			o.t.Errorf("the deadline is %d", got)
		}
	})
}

func TestPersistReachesTheOlderElementsOfAMergedCollection(t *testing.T) {
	forEachCollection(t, func(newOwners func() *owners) {
		o := newOwners()
		o.play("a write; meet; a write; b pexpire k 100; b del k; b write; meet")
		if !o.expiresInPart() {
			o.t.Fatal("all elements have one deadline")
		}
		if got := o.stores[2].say("persist k; persist k"); got != "0" || o.stores[2].rows["k"].HasExpiringElement(0) {
			o.t.Errorf("the second PERSIST replies %s: %+v", got, o.stores[2].rows["k"].Flat())
		}
	})
}

// Whatever else the owners do, no element gets a deadline that a later EXPIRE or PERSIST has replaced.
func TestNoElementKeepsAReplacedDeadline(t *testing.T) {
	steps := []string{"write", "write", "write", "del k", "del k", "pexpire k 5000", "persist k"}
	forEachCollection(t, func(newOwners func() *owners) {
		for seed := range int64(100) {
			o, r := newOwners(), rand.New(rand.NewSource(seed))
			newest := int64(0) // the deadline that the last effective command set
			for range 25 {
				i := r.Intn(3)
				s := o.stores[i]
				if r.Intn(4) == 0 {
					o.stores[(i+1+r.Intn(2))%3].receive(s.rows["k"].Flat())
					continue
				}
				step, before := steps[r.Intn(len(steps))], s.r.Seq
				o.play(string(rune('a'+i)) + " " + step)
				if strings.HasPrefix(step, "p") && s.r.Seq > before {
					newest = s.rows["k"].ExpiresAt()
				}
			}
			o.meet()
			for _, v := range o.stores[0].rows["k"].Flat().Versions {
				if v.Kind.Element() && v.Expiry != 0 && v.Expiry != newest {
					o.t.Fatalf("seed %d: an element expires at %d, but the last command set %d", seed, v.Expiry, newest)
				}
			}
		}
	})
}

func (o *owners) expiresInPart() bool {
	row := o.stores[0].rows["k"]
	return row.ExpiresAt() == 0 && row.HasExpiringElement(o.stores[0].now)
}
