package types

import (
	"fmt"
	"testing"
)

// A Space numbers its writes key by key, so the field's value moves up to the dot that its TTL change has had.
func TestAFieldSurvivesWhenATransactionRenumbersItUpward(t *testing.T) {
	s := newStore(t)
	s.large = true
	for i := range 100 {
		s.do("hset", "{k}h", fmt.Sprint("old", i), "v")
	}
	s.sayTogether([]string{"rpush {k}a x", "hset {k}h f v", "hexpire {k}h 1000 fields 1 f", "rpush {k}a y"})
	if got := s.do("hget", "{k}h", "f"); got != `"v"` {
		t.Errorf("the field is %s", got)
	}
}

// The increment in the transaction follows a value that is never stored. The next HSET gets that value's provisional
// dot, but its increments have another base.
func TestAnIncrementHasNoProvisionalBase(t *testing.T) {
	for _, large := range []bool{false, true} {
		a, b := sides(t)
		a.large, b.large = large, large
		a.onKey("hset other 1")
		a.chain("hset f 1", "hset f 5", "hincrby f 1")
		meet("k", a, b)
		b.onKey("hincrby f 10 => 16")
		a.now++
		a.onKey("hset f 100; hincrby f 1")
		meet("k", a, b)
		a.onKey(`hget f => "101"`)

		a.chain("hset g 5", "hincrby g 1")
		meet("k", a, b)
		a.onKey("hincrby g 10")
		b.onKey("hincrby g 100")
		meet("k", a, b)
		a.onKey(`hget g => "116"`)
	}
}
