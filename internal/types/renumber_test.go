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
