package ring

import (
	"errors"
	"strconv"
	"strings"
)

// Quorum is a setting of R or W: a number of owners, Majority or DefaultQuorum.
type Quorum int

const (
	// DefaultQuorum stands for a setting that the operator has not made. See Map.Resolve.
	DefaultQuorum Quorum = 0
	// Majority is more than half of a partition's owners, however many it has at the moment. The majorities of two
	// lists that differ by one owner intersect, so it is safe while lists grow and shrink.
	Majority = atMostMajority | MaxN

	atMostMajority Quorum = 1 << 30 // a flag beside a number
)

const majorityWord = "majority"

// ParseQuorum is the inverse of Quorum.String.
func ParseQuorum(text string) (Quorum, error) {
	if strings.EqualFold(text, majorityWord) {
		return Majority, nil
	}
	n, err := strconv.ParseInt(text, 10, 16)
	if err != nil || n < 1 {
		return 0, errors.New("want a number of at least 1, or " + majorityWord)
	}
	return Quorum(n), nil
}

func (q Quorum) String() string {
	if q == Majority {
		return majorityWord
	}
	return strconv.Itoa(int(q))
}

// Of returns how many of a number of owners are a quorum: at least one, and at most all.
func (q Quorum) Of(owners int) int {
	if q&atMostMajority != 0 {
		return max(1, min(int(q&^atMostMajority), owners/2+1))
	}
	return max(1, min(int(q), owners))
}

// Lower returns the quorum that is the smaller of two for every number of owners.
func (q Quorum) Lower(o Quorum) Quorum {
	return min(q&^atMostMajority, o&^atMostMajority) | (q|o)&atMostMajority
}

// Resolve replaces DefaultQuorum. That is 2, which is a majority of up to three owners, and a majority of any number
// once N has been changed. m may be nil.
func (m *Map) Resolve(q Quorum) Quorum {
	switch {
	case q != DefaultQuorum:
		return q
	case m != nil && m.N > 3 && !m.Resized():
		return 2
	}
	return Majority
}

// LowestQuorum returns a quorum's size in the partition with the fewest owners.
func (m *Map) LowestQuorum(q Quorum) int {
	fewest := MaxN
	for _, list := range m.Owners {
		fewest = min(fewest, len(list))
	}
	return m.Resolve(q).Of(fewest)
}
