package node

import (
	"errors"
	"fmt"
	"time"

	"shoal/internal/member"
	"shoal/ring"
)

const (
	joinTimeout = 3 * time.Second // for one member to get the map decided
	maxReplyLog = 5 * time.Second // between two log lines that say the same
)

// admitMember checks a request, gets the next map decided and waits for it.
func (n *Node) admitMember(req member.JoinRequest) answer {
	m := n.currentMap()
	if m == nil {
		return answer{Retry: "the member asked has no ring map yet"}
	}
	if _, ok := m.Member(req.Member.ID); ok {
		return answer{Map: m.Append(nil), Replaces: n.replacing(req.Member.ID), Users: n.catalog.users.All()}
	}
	deadline := time.Now().Add(joinTimeout)
	var found member.Probe
	old, replaces := member.Namesake(m, req.Member)
	if replaces {
		found = n.probe(old)
	}
	err := n.propose(m, func(*ring.Map) (*ring.Map, error) { return n.mu.Roster.Successor(n.now(), req, found) })
	if err != nil {
		return declined(err)
	}
	if replaces {
		n.log.Warn("a member is gone: its place is given to a node with an empty folder",
			"name", old.Name, "old", old.ID.Hex(), "new", req.Member.ID.Hex())
	}
	for time.Now().Before(deadline) {
		now := n.currentMap()
		if _, ok := now.Member(req.Member.ID); ok {
			return answer{Map: now.Append(nil), Replaces: n.replacing(req.Member.ID), Users: n.catalog.users.All()}
		}
		if now.Epoch > m.Epoch {
			return answer{Retry: "another change of the ring map came first"}
		}
		select {
		case <-n.ctx.Done():
			return answer{Retry: "the member asked is stopping"}
		case <-time.After(tickEvery):
		}
	}
	return answer{Retry: "a majority of the members has not agreed to the next ring map yet"}
}

// replacing reports whether a member came in the place of another.
func (n *Node) replacing(id ring.NodeID) bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.mu.Roster.Replaces(id)
}

func (n *Node) currentMap() *ring.Map {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.mu.ring
}

// propose starts the agreement on the map that follows m.
func (n *Node) propose(m *ring.Map, successor func(*ring.Map) (*ring.Map, error)) (err error) {
	n.tick(func(now int64) {
		if n.mu.ring.Epoch != m.Epoch {
			err = errors.New("the ring map has just changed")
			return
		}
		next, e := successor(m)
		if e != nil {
			err = e
			return
		}
		if e := n.mu.Propose(now, next); e != nil {
			err = fmt.Errorf("another change of the ring map is under way: %w", e)
		}
	})
	return err
}

// ownKeys is the number of live keys of all replicas of this node. The lock is held.
func (n *Node) ownKeys() int64 {
	now := n.wall()
	keys := int64(0)
	for _, p := range n.store.Partitions() {
		keys += n.store.Count(p, now)
	}
	return keys
}
