package ring

import (
	"encoding/binary"
	"errors"
	"fmt"
	"slices"

	"github.com/cespare/xxhash/v2"
)

// The home site moves in several maps. The first stops all commands that run at home, and all changes of owners. Each
// member of the old home site then hands over: it proposes a map that says so, once its commands have ended and the
// owners in the new site durably hold all that it has. The last of those maps makes the new site home.

// HomeMove is the state of such a move. The zero value means that there is none.
type HomeMove struct {
	To    SiteID
	Since uint64 // the epoch of the first map

	round      uint64   // the Map.HomeMoveRound in which these members have handed over
	handedOver []NodeID // ascending
}

// Active reports whether the home site is being moved.
func (h HomeMove) Active() bool { return h.Since != 0 }

// ErrStillMoving is returned on an attempt to move the home site while partitions change their owners.
var ErrStillMoving = errors.New("ring: partitions are still moving")

// WithHome returns the next map, which begins to move the home site. Naming the current one cancels a move. The error
// wraps ErrSiteLevel, ErrUnknownSite, ErrHomeEmpty or ErrStillMoving.
func (m *Map) WithHome(name string) (*Map, error) {
	sites, site, err := m.siteToChange(name)
	next := m.successor()
	switch {
	case err != nil:
		return nil, err
	case site.ID == sites.Home:
		sites.Move = HomeMove{}
	case site.Replicas == 0 || m.Unfilled(site.ID) > 0:
		return nil, fmt.Errorf("%w: %q does not hold all partitions", ErrHomeEmpty, name)
	case m.Moving() > 0:
		return nil, ErrStillMoving
	case !sites.Move.Active() || sites.Move.To != site.ID:
		sites.Move = HomeMove{To: site.ID, Since: next.Epoch}
	}
	next.setSites(sites)
	return next.tidy(), nil
}

// HomeMoveRound identifies a move of the home site together with the members and their states, or is 0 without a move.
// Every member hands over again in a new round: it may have a write that a member which is now lost was to hand over.
func (m *Map) HomeMoveRound() uint64 {
	move := m.Sites().Move
	if !move.Active() {
		return 0
	}
	b := binary.BigEndian.AppendUint64(nil, move.Since)
	for _, x := range m.Members {
		b = append(binary.BigEndian.AppendUint64(b, uint64(x.ID)), byte(x.State))
	}
	return xxhash.Sum64(b) | 1
}

// HomeMoveAwaits returns the members that have yet to hand over.
func (m *Map) HomeMoveAwaits() (list []NodeID) {
	sites := m.Sites()
	if !sites.Move.Active() {
		return nil
	}
	done := m.handedOver(sites.Move)
	for _, x := range m.MembersOf(sites.Home) {
		if x.State != Lost && !slices.Contains(done, x.ID) {
			list = append(list, x.ID)
		}
	}
	return list
}

func (m *Map) handedOver(move HomeMove) []NodeID {
	if move.round != m.HomeMoveRound() {
		return nil
	}
	return move.handedOver
}

// WithHomeHandedOver returns the next map, in which a member has handed over, or nil if it is not awaited.
func (m *Map) WithHomeHandedOver(by NodeID) *Map {
	sites, awaited := m.Sites(), m.HomeMoveAwaits()
	switch {
	case !slices.Contains(awaited, by):
		return nil
	case len(awaited) == 1:
		sites.Home, sites.Move = sites.Move.To, HomeMove{}
	default:
		sites.Move.handedOver = append(m.handedOver(sites.Move), by)
		slices.Sort(sites.Move.handedOver)
		sites.Move.round = m.HomeMoveRound()
	}
	next := m.successor()
	next.setSites(sites)
	return next.tidy()
}
