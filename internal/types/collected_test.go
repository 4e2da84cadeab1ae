package types

import (
	"slices"
	"testing"
)

// collectAt lets a side collect the key k, which both sides have, after some seconds.
func collectAt(a, b *store, seconds int64) {
	a.now += 1000 * seconds
	b.now = a.now
	a.r.Watermark = slices.Clone(a.rows["k"].Vector)
	b.r.Watermark = a.r.Watermark
	delete(a.rows, "k")
}

func TestANewKeyTakesNoTTLThatHadLostInItsLastLife(t *testing.T) {
	for _, end := range []string{"expire k 10", "expire k 10; del k"} {
		a, b := sides(t)
		a.say("sadd k old")
		meet("k", a, b)
		b.say("expire k 900")
		a.now += 2
		a.say(end)
		meet("k", a, b)
		collectAt(a, b, 12)
		a.say("sadd k new")
		meet("k", a, b)
		if onA, onB := a.say("ttl k"), b.say("ttl k"); onA != "-1" || onB != "-1" {
			t.Errorf("after %s, the sides have the TTLs %s and %s", end, onA, onB)
		}
	}
}

func TestANewKeysTTLRevivesNothingOfItsLastLife(t *testing.T) {
	for _, large := range []bool{false, true} {
		a, b := sides(t)
		a.large, b.large = large, large
		b.say("sadd k old; expire k 10")
		meet("k", a, b)
		collectAt(a, b, 12)
		a.say("sadd k new; expire k 100")
		meet("k", a, b)
		if onA, onB := a.say("scard k"), b.say("scard k"); onA != "1" || onB != "1" {
			t.Errorf("large: %t: the sides count %s and %s members", large, onA, onB)
		}
	}
}

// The write was delayed until all owners had the row.
func TestALateWriteFromBeforeTheDeadlineMergesWithTheCollection(t *testing.T) {
	a, b := sides(t)
	b.say("sadd k old; expire k 10")
	a.now += 5000
	a.say("sadd k new")
	b.r.Watermark = slices.Clone(b.rows["k"].Vector)
	meet("k", a, b)
	if members, ttl := b.say("scard k"), b.say("ttl k"); members != "2" || ttl != "10" {
		t.Errorf("the set has %s members and the TTL %s", members, ttl)
	}
}

// The writer may never have had the old key, and the newest TTL then decides, as for any concurrent keys.
func TestACollectionThatAnOwnerMayLackMergesWithANewerOne(t *testing.T) {
	a, b := sides(t)
	b.say("sadd k old; expire k 10")
	a.now += 12_000
	a.say("sadd k new; expire k 100")
	if got := b.r.Admit(b.rows["k"], a.rows["k"]).Row; got.LiveCount(a.now) != 2 || got.NeedsBurial() {
		t.Errorf("the merged row is %+v", got)
	}
}

// The write may only have been delayed, so that its writer has merged the two keys and must learn of the drop.
func TestDroppingACollectionForItsSuccessorLeavesATombstone(t *testing.T) {
	a, b := sides(t)
	b.say("sadd k old; expire k 10")
	b.r.Watermark = slices.Clone(b.rows["k"].Vector)
	a.now += 12_000
	a.say("sadd k new; expire k 100")
	if got := b.r.Admit(b.rows["k"], a.rows["k"]).Row; got.LiveCount(a.now) != 1 || !got.NeedsBurial() {
		t.Errorf("the merged row is %+v", got)
	}
}
