package types

// Lane is the set of sequence numbers that one coordinator may generate for stream IDs. Lanes are disjoint, so
// coordinators that have not seen each other's entries never generate the same ID.
//
// The numbers below sharedFrom belong to lane 0, the preferred coordinator's, whose IDs are therefore those of Redis.
// The numbers from there to sharedTo are dealt out to all lanes in turn. Every lane thus has a number shortly after any
// other lane's, which "ms-*" needs because it cannot move on to the next millisecond.
type Lane uint16

const (
	lanes      = 10_000
	sharedFrom = 1e13
	sharedTo   = 1e14 // Lua prints smaller numbers exactly, and they fit in a double
)

// SpareLane returns a lane other than 0. Two numbers get the same lane only if they differ by a multiple of 9,999.
func SpareLane(n uint64) Lane { return Lane(1 + n%(lanes-1)) }

// atLeast returns the lane's first sequence number that is not below seq. From sharedTo on, where only explicit IDs
// lead in practice, every lane counts as Redis does.
func (l Lane) atLeast(seq uint64) uint64 {
	if seq >= sharedTo || l == 0 && seq < sharedFrom {
		return seq
	}
	seq = max(seq, sharedFrom)
	return seq + (lanes+uint64(l)-seq%lanes)%lanes
}
