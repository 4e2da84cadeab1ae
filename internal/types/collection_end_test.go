package types

import (
	"encoding/binary"
	"slices"
	"testing"

	"shoal/internal/causal"
	"shoal/test/golden"
)

// end runs EndCollection on the key k, for an owner that has a row with the given vector.
func (s *store) end(dead causal.Vector) {
	c := s.try("get", "k")
	c.Code, c.Args = EndCollection, EndCollectionArgs(dead)
	c.Run()
	s.keep(c)
}

// collectAfter lets the key k, which both sides have, end after some seconds. Only the first side collects it.
func collectAfter(t *testing.T, a, b *store, seconds int64) {
	a.now += 1000 * seconds
	b.now = a.now
	if row := a.rows["k"]; !row.MisleadsSuccessor() || !row.Outline().MisleadsSuccessor() {
		t.Fatalf("%+v would be collected without a write", row)
	}
	a.end(a.rows["k"].Vector)
	meet("k", a, b)
	if row := b.rows["k"]; row.MisleadsSuccessor() || !row.Ended() {
		t.Fatalf("the write leaves %+v", row)
	}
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
		collectAfter(t, a, b, 12)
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
		collectAfter(t, a, b, 12)
		a.say("sadd k new; expire k 100")
		meet("k", a, b)
		if onA, onB := a.say("scard k"), b.say("scard k"); onA != "1" || onB != "1" {
			t.Errorf("large: %t: the sides count %s and %s members", large, onA, onB)
		}
	}
}

func TestEndCollectionSparesAKeyThatWasWrittenSince(t *testing.T) {
	s := newStore(t)
	s.say("sadd k old; expire k 10")
	s.now += 12_000
	dead := s.rows["k"].Vector
	s.say("sadd k new")
	before := s.rows["k"]
	s.end(dead)
	if !causal.Same(s.rows["k"], before) || s.say("scard k") != "1" {
		t.Errorf("the row is %+v, want %+v", s.rows["k"], before)
	}
}

func TestEndCollectionRemovesARowThatOnlyAnotherOwnerHas(t *testing.T) {
	a, b := sides(t)
	b.say("sadd k old; expire k 10")
	meet("k", a, b)
	delete(a.rows, "k")
	a.end(b.rows["k"].Vector)
	meet("k", a, b)
	if row := b.rows["k"]; !row.Ended() {
		t.Errorf("the other owner has %+v", row)
	}
}

func TestTheEndsOfTwoSitesNeedNoThirdWrite(t *testing.T) {
	a, b := sides(t)
	a.say("sadd k old; expire k 10")
	meet("k", a, b)
	a.end(a.rows["k"].Vector)
	b.end(b.rows["k"].Vector)
	meet("k", a, b)
	if row := a.rows["k"]; len(row.Versions) != 2 || row.MisleadsSuccessor() || !row.Ended() {
		t.Errorf("the merged row is %+v", row)
	}
}

func TestEndCollectionOfAllVersionsIsUnderstood(t *testing.T) {
	dead, dot := causal.Vector{{Actor: 7, Seq: 3}}, causal.Dot{Actor: 9, Seq: 1}
	c := golden.Open(t, "testdata/collection-ends")
	op := append(binary.BigEndian.AppendUint16(nil, uint16(EndCollection)), EndCollectionArgs(dead)[0]...)
	for _, form := range c.Forms("operation", op) {
		got, _, err := causal.DecodeVector(form[2:])
		if binary.BigEndian.Uint16(form) != uint16(EndCollection) || err != nil || !slices.Equal(got, dead) {
			t.Errorf("%x is read as %v, %v", form, got, err)
		}
	}
	for _, form := range c.Forms("row", causal.End(dead, dot).Append(nil)) {
		if row, err := causal.DecodeRow(form); err != nil || !row.Ended() || !row.Vector.CoversAll(dead) {
			t.Errorf("%x is read as %+v, %v", form, row, err)
		}
	}
}
