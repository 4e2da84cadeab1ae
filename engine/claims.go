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
			s.space.grants.add(s.opt.Now(), int64(bytes))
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

// grants attributes the growth of a store's data to its claims. A strong database stores rows some ticks after their
// entry, so that lasts longer than the claims themselves.
type grants struct {
	left  int64 // bytes that recent claims have not used
	until int64 // when those lapse
	used  int64 // in all
}

// grantLasts is in ms.
const grantLasts = 30_000

func (g *grants) add(now, bytes int64) {
	g.left += bytes
	g.until = now + grantLasts
}

func (g *grants) noteGrowth(now, bytes int64) {
	if now >= g.until {
		g.left = 0
	}
	taken := min(max(0, bytes), g.left)
	g.left -= taken
	g.used += taken
}
