package types

import "testing"

// A stream's count of entries ever added may be less than its length, or exceed an int64.
func TestApproximateTrimWorksWithAnyEntryCount(t *testing.T) {
	t.Run("a client has set the number", func(t *testing.T) {
		s := newStore(t)
		s.say("xadd k 1 f a; xsetid k 1 entriesadded 9223372036854775807; xadd k 2 f a; xadd k 3 f a")
		if got := s.say("xtrim k maxlen ~ 1"); got != "0" {
			t.Errorf("%s were removed", got)
		}
	})
	t.Run("one side has begun again", func(t *testing.T) {
		a, b := sides(t)
		a.say("xadd k 1 f a; xadd k 2 f a; xadd k 3 f a")
		meet("k", a, b)
		a.say("del k; xadd k 4 f a; xadd k 5 f a; xadd k 6 f a")
		b.say("rename k {k}x; rename {k}x k")
		meet("k", a, b)
		if got := a.say("xtrim k maxlen ~ 5; xlen k"); got != "6" {
			t.Errorf("%s are left", got)
		}
	})
}
