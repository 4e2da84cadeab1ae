package node

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"shoal/engine"
	"shoal/ring"
)

// When a majority of the members is gone for good, no ring map can be decided any more. An operator names those that
// are lost, and the others go on as another cluster: see ring.Map.Forced. Each starts again with the new map, as one
// whose folder was put back from a copy. Who was away when that happened learns of it when it knocks.

// ErrForced is why a node ends that is to be started again at once, to go on with the nodes that are left.
var ErrForced = errors.New("the node starts again with those that are left of its cluster")

// metaForced is the map with which the next start begins.
const metaForced = "forced"

// force has the others go on without some members, by their names, and tells what that costs.
func (o *operator) force(m *ring.Map, lost []string, only bool) (string, error) {
	gone, err := o.givenUp(m, lost)
	if err != nil {
		return "", err
	}
	next, err := m.Forced(gone)
	if err != nil {
		return "", plain(err)
	}
	_, w := o.n.config.tunables.quorums()
	none, few := m.Losses(gone, w)
	text := fmt.Sprintf("go on: %s\npartitions that begin empty, since no copy is left: %d of %d\npartitions that "+
		"may lack the last writes: %d\n", names(next.Members), none, m.Q, few)
	if only {
		return text, nil
	}
	raw := next.Append(nil)
	var addrs []string
	for _, x := range next.Members {
		if x.ID != o.n.id.Node {
			addrs = append(addrs, x.Peer)
		}
	}
	ctx, cancel := context.WithTimeout(o.n.ctx, probeTimeout)
	defer cancel()
	for _, a := range o.n.asker.askAll(ctx, o.n.asker.allAddresses(ctx, addrs), question{Forced: raw}) {
		if a.err == nil && a.Refused != "" {
			return "", errors.New(a.Refused)
		}
	}
	return text, o.n.followForced(next)
}

// givenUp reads the names of those that are lost, and refuses what must not be.
func (o *operator) givenUp(m *ring.Map, lost []string) (gone []ring.NodeID, err error) {
	var probed sync.WaitGroup
	var mu sync.Mutex
	var alive []string
	for _, name := range lost {
		x, err := named(m, name)
		if err != nil {
			return nil, err
		}
		if slices.Contains(gone, x.ID) {
			continue
		}
		gone = append(gone, x.ID)
		probed.Go(func() {
			if _, refused := o.gone(x); refused != "" || x.ID == o.n.id.Node || o.isUp(x.ID) {
				mu.Lock()
				alive = append(alive, x.Name)
				mu.Unlock()
			}
		})
	}
	probed.Wait()
	slices.Sort(alive)
	var silent []string
	for _, x := range m.Members {
		if x.ID != o.n.id.Node && !slices.Contains(gone, x.ID) && !o.isUp(x.ID) {
			silent = append(silent, x.Name)
		}
	}
	switch {
	case len(alive) > 0:
		return nil, fmt.Errorf("alive: %s", strings.Join(alive, ", "))
	case len(silent) > 0:
		return nil, fmt.Errorf("%s cannot be reached either: start it, or say that it is lost, too",
			strings.Join(silent, ", "))
	case 2*len(gone) < len(m.Members):
		return nil, fmt.Errorf("a majority of the nodes is left, and can do without force: type RING FORGET %s",
			strings.Join(lost, ", then "))
	}
	return gone, nil
}

func (o *operator) isUp(id ring.NodeID) bool {
	o.n.mu.Lock()
	defer o.n.mu.Unlock()
	return o.n.mu.Linked(id)
}

// followForced has this node start again by a forced map. The error says why it does not.
func (n *Node) followForced(next *ring.Map) error {
	m := n.currentMap()
	if m != nil && m.Cluster == next.Cluster { // it was told before, and has begun again
		return nil
	}
	if m == nil || !next.Succeeds(m) || !next.Knows(n.id.Node) {
		return fmt.Errorf("%s has another ring map by now: see RING STATUS there", n.opts.Name)
	}
	if err := n.store.SetMeta(metaForced, next.Append(nil)); err != nil {
		return err
	}
	n.log.Warn("an operator has given up some members: the others go on",
		"epoch", next.Epoch, "members", names(next.Members))
	n.spawn(func() {
		n.sleep(100 * time.Millisecond) // the answer goes first
		n.fail(ErrForced)
	})
	return nil
}

// answerForced has the node self follow an encoded map.
func answerForced(self ring.NodeID, raw []byte, follow func(*ring.Map) error) answer {
	next, err := ring.DecodeMap(raw)
	if err == nil {
		err = follow(next)
	}
	if err != nil {
		return answer{Refused: err.Error()}
	}
	return answer{Node: self}
}

// heardForced takes in the map of a cluster that was forced out of this node's.
func (n *Node) heardForced(next *ring.Map) error {
	if next.Knows(n.id.Node) {
		return n.followForced(next)
	}
	return fmt.Errorf("this node was given up: when most of its cluster could not be reached, an operator had %s go "+
		"on without it. What only this node has is in its folder: "+
		"to take it out start the node with another --peer and without the cluster's secret. To join the others "+
		"start it with an empty folder", names(next.Members))
}

// beginForced makes the map with which the run before was to be followed the node's own.
func beginForced(s *engine.Store, raw []byte) error {
	if err := s.SetMeta(metaMap, raw); err != nil {
		return err
	}
	return s.SetMeta(metaForced, nil)
}
