package engine

import "math"

// A tick that does not fit the disk cannot end, and a log whose checkpoint does not fit soon takes no deletions. So a
// large write first claims its space. All stores of a directory see the claim until a measurement of the disk includes
// the write.

// LargeWrite is the size from which a write is compared with the free space. The reserve covers smaller ones.
const LargeWrite = 1 << 20

// Fits reports whether the disk has unclaimed room for that many more bytes. It is cheap, and lags other users of the
// disk by a call of Maintain.
func (s *Store) Fits(bytes int) bool {
	if bytes < LargeWrite || !s.disk.measured.Load() {
		return true
	}
	return int64(bytes) <= s.unclaimed(s.disk.claimed.Load())
}

// Room returns the unclaimed bytes for large writes, as last measured. It is safe for concurrent use.
func (s *Store) Room() int64 {
	if !s.disk.measured.Load() {
		return math.MaxInt64
	}
	return s.disk.free.Load() - s.disk.claimed.Load() - leastFree
}

// Claim is Fits, and keeps the room for the current tick.
func (s *Store) Claim(bytes int) bool {
	if bytes < LargeWrite || !s.disk.measured.Load() {
		return true
	}
	for {
		claimed := s.disk.claimed.Load()
		if int64(bytes) > s.unclaimed(claimed) {
			return false
		}
		if s.disk.claimed.CompareAndSwap(claimed, claimed+int64(bytes)) {
			s.space.claimed += int64(bytes)
			return true
		}
	}
}

// unclaimed returns the free bytes that remain after the claims of all stores, and after this store's other writes.
func (s *Store) unclaimed(claimed int64) int64 {
	unmeasured := max(0, s.wal.Bytes()-s.space.logged) + int64(s.tick.Len())
	return s.disk.free.Load() - claimed - max(0, unmeasured-s.space.claimed) - leastFree
}

// releaseClaims ends the store's claims, once the measured free space reflects its writes.
func (x *space) releaseClaims() {
	if x.claimed > 0 {
		x.disk.claimed.Add(-x.claimed)
		x.claimed = 0
	}
}
