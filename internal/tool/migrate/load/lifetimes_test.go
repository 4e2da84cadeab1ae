package load

import "testing"

func TestAKeyCountsAsAliveOnlyWhileItCannotHaveExpired(t *testing.T) {
	const from = 1_800_000_000_000
	for _, ttl := range []int64{-5, 0, 1, clockMargin, 3_600_000, 1 << 22, 1<<22 - 1, never - from} {
		l := newLifetimes(from)
		l.add(3, from+ttl)
		if got := l.alive(3, from+ttl-clockMargin); got != 0 {
			t.Errorf("a TTL of %d ms: the key counts at its deadline", ttl)
		}
		if got := l.alive(3, from+ttl/2-clockMargin-1); ttl > 0 && got != 1 {
			t.Errorf("a TTL of %d ms: the key does not count after half of it", ttl)
		}
		if got := l.alive(0, from); got != 0 {
			t.Errorf("a TTL of %d ms: the key counts in another database", ttl)
		}
	}
}
