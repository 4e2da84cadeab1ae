package ring

import (
	"errors"
	"fmt"
)

// ErrBadSuccessor is wrapped by the error for a map that cannot follow the current one.
var ErrBadSuccessor = errors.New("ring: invalid successor map")

// checkNext returns an error unless next can follow m. Everything fixed at bootstrap must stay, and at most one member
// may be added, removed, replaced or changed, because the majorities of maps that differ by more need not intersect.
func (m *Map) checkNext(next *Map) error {
	if next == nil {
		return fmt.Errorf("%w: no map", ErrBadSuccessor)
	}
	if err := next.validate(); err != nil {
		return fmt.Errorf("%w: %w", ErrBadSuccessor, err)
	}
	if next.Cluster != m.Cluster || next.OriginID != m.OriginID || next.Link != m.Link ||
		next.ContextKey != m.ContextKey || !m.mayResizeTo(next) || next.Q != m.Q {
		return fmt.Errorf("%w: different cluster ID, key, N or Q", ErrBadSuccessor)
	}
	if next.Epoch != m.Epoch+1 {
		return fmt.Errorf("%w: epoch %d after %d", ErrBadSuccessor, next.Epoch, m.Epoch)
	}
	if next.Level() < m.Level() {
		return fmt.Errorf("%w: feature level %d after %d", ErrBadSuccessor, next.Level(), m.Level())
	}
	gone, changed := 0, 0
	for _, x := range m.Members {
		now, ok := next.Member(x.ID)
		switch {
		case !ok:
			gone++
		case now != x:
			changed++
		}
	}
	added := len(next.Members) - (len(m.Members) - gone)
	if gone > 1 || added > 1 || changed > 1 || changed == 1 && gone+added > 0 {
		return fmt.Errorf("%w: %d members added, %d removed, %d changed", ErrBadSuccessor, added, gone, changed)
	}
	return nil
}

// decodeNext decodes an encoded map that may follow m.
func (m *Map) decodeNext(value []byte) (*Map, error) {
	next, err := DecodeMap(value)
	if err != nil {
		return nil, err
	}
	return next, m.checkNext(next)
}
