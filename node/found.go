package node

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"shoal/ring"
	"shoal/wire"
	"shoal/wire/tcp"
)

// A node with an empty folder has no ring map. It asks all that it was told to join, again and again: if one has a map,
// it joins that cluster; if none has, they found one together once all that are expected are there (ring.Founding). It
// never founds one by itself, unless it was told neither whom to join nor whom to expect.

const (
	roundEvery   = 100 * time.Millisecond
	roundTimeout = 1500 * time.Millisecond
	rememberFor  = 10_000 // ms that a node holds back from founding after a member of a cluster has looked for it
	listenFirst  = time.Second
	foundTimeout = 8 * time.Second // two rounds and more, also when an address swallows what it is sent
)

// waiting is a node without a ring map.
type waiting struct {
	founding   *ring.Founding
	alone      bool                   // told neither whom to join nor whom to expect
	remembered map[ring.NodeID]seeker // members of a cluster that look for a node of this name
}

// seeker is a member that looks for another one.
type seeker struct {
	cluster ring.ClusterID
	place   place
	at      int64 // when it last did
}

// enter makes the node a member of a cluster, however long that takes.
func (n *Node) enter() {
	said, at := "", time.Time{}
	if n.mu.alone && n.opts.Expect == 0 {
		n.waits("listening whether a cluster remembers this node, before it founds one of its own")
		n.sleep(listenFirst) // members look for it every half second
	}
	for n.ctx.Err() == nil {
		m, why, err := n.tryToEnter()
		if m != nil {
			if err = n.saveIdentity(); err == nil { // whether it replaces another is durable before the map is
				err = n.store.SetMeta(metaMap, m.Append(nil))
			}
			if err == nil {
				err = n.install(m)
			}
		}
		switch {
		case err != nil:
			n.fail(err)
			return
		case m != nil:
			return
		}
		n.waits(why)
		if since := time.Since(at); since > maxReplyLog || why != said && since > time.Second {
			said, at = why, time.Now()
			n.log.Info(why)
		}
		n.sleep(roundEvery)
	}
}

func (n *Node) sleep(d time.Duration) {
	select {
	case <-n.ctx.Done():
	case <-time.After(d):
	}
}

// waits is what clients are told meanwhile.
func (n *Node) waits(why string) { n.waitsFor.Store(&why) }

// tryToEnter asks everybody once. It returns a map that lists this node, or what it waits for, or why it gives up.
func (n *Node) tryToEnter() (*ring.Map, string, error) {
	ctx, cancel := context.WithTimeout(n.ctx, roundTimeout)
	defer cancel()
	// for good: the next start may find itself cut off, and must not found then either
	for _, addr := range n.rememberedBy() {
		if !slices.Contains(n.id.Seeds, addr) && len(n.id.Seeds) < maxAddresses {
			n.id.Seeds = append(n.id.Seeds, addr)
			if err := n.saveIdentity(); err != nil {
				return nil, "", err
			}
		}
	}
	addrs := n.allAddresses(ctx, n.id.Seeds)
	if len(n.id.Seeds) == 0 {
		return n.found([]ring.Member{n.member()}), "", nil
	}
	n.mu.Lock()
	n.mu.alone = false
	word, promised := n.mu.founding.Ask(n.now()), n.mu.founding.Promised()
	n.mu.Unlock()
	var silent []string
	for _, h := range n.askAll(ctx, addrs, question{Founding: &word}) {
		switch {
		case errors.Is(h.err, tcp.ErrSelf):
			h.Founding = &word
		case h.err != nil:
			silent = append(silent, fmt.Sprintf("%s: %v", h.addr, h.err))
			continue
		case h.Retry != "" || h.Refused != "":
			silent = append(silent, fmt.Sprintf("%s: %s", h.addr, h.Retry+h.Refused))
			continue
		}
		if h.Map != nil {
			return n.joinAt(h, promised)
		}
		if h.Founding != nil && h.Founding.Member.Validate() == nil {
			n.mu.Lock()
			n.mu.founding.Heard(*h.Founding)
			n.mu.Unlock()
		}
	}
	if remembered := n.rememberedBy(); len(remembered) > 0 {
		return nil,
			fmt.Sprintf("a cluster remembers a node of this name: waiting for its member at %s to take this one in",
				strings.Join(remembered, ", ")), nil
	}
	n.mu.Lock()
	founders, why := n.mu.founding.End()
	n.mu.Unlock()
	if founders != nil {
		return n.found(founders), "", nil
	}
	if len(silent) > 0 {
		why += "; no answer from " + strings.Join(silent, ", ")
	}
	return nil, why, nil
}

// joinAt takes the map of who has one, or asks to be taken in.
func (n *Node) joinAt(h heard, promised uint64) (m *ring.Map, why string, err error) {
	if m, err = ring.DecodeMap(h.Map); err != nil {
		return nil, err.Error(), nil
	}
	if _, ok := m.Member(n.id.Node); !ok {
		n.mu.Lock()
		promised = n.mu.founding.Promised()
		n.mu.Unlock()
		if m, h.answer, why, err = n.askToJoin(h.addr); m == nil {
			return nil, why, err
		}
	}
	if h.Users != nil {
		n.learnUsers(h.Users)
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	if !n.mu.founding.Take(promised) {
		return nil, "asking again for the ring map", nil
	}
	n.id.Replaces = n.id.Replaces || h.Replaces
	return m, "", nil
}

// found makes the first map of a cluster.
func (n *Node) found(founders []ring.Member) *ring.Map {
	var cluster ring.ClusterID
	var key [32]byte
	for _, b := range [][]byte{cluster[:], key[:]} {
		for i := 0; i < len(b); i += 8 {
			binary.BigEndian.PutUint64(b[i:], n.world.Random())
		}
	}
	var names []string
	for _, x := range founders {
		names = append(names, x.Name)
	}
	n.log.Info("founds a cluster", "members", strings.Join(names, ", "), "n", n.opts.foundingN())
	return ring.Found(cluster, key, n.opts.foundingN(), n.opts.partitions(), founders...)
}

// answerFounding answers a node without a map.
func (n *Node) answerFounding(asks ring.FoundingWord) answer {
	if err := asks.Member.Validate(); err != nil {
		return answer{Refused: err.Error()}
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	if m := n.mu.ring; m != nil {
		return answer{Map: m.Append(nil), Replaces: n.mu.Roster.Replaces(asks.Member.ID), Users: n.users.All()}
	}
	if n.mu.alone { // it must not be counted for another cluster while it founds its own
		return answer{Retry: "it is about to found a cluster, being told of no other node"}
	}
	w := n.mu.founding.Answer(n.now(), asks)
	return answer{Founding: &w}
}

// rememberedBy lists the members of a cluster that look for a node of this name.
func (n *Node) rememberedBy() (addrs []string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	for id, x := range n.mu.remembered {
		if n.now()-x.at > rememberFor {
			delete(n.mu.remembered, id)
			continue
		}
		addrs = append(addrs, x.place.Peer)
	}
	return addrs
}

// remember notes a member that looks for a node of this name, and returns where the others live that did. They may all
// have moved, so that this is the only place where they can hear of each other. The lock is held.
func (n *Node) remember(from ring.NodeID, k *knock) map[ring.NodeID]place {
	if _, known := n.mu.remembered[from]; known || len(n.mu.remembered) < maxAddresses {
		n.mu.remembered[from] = seeker{k.Cluster, placeOf(k.Member, k.Boot), n.now()}
	}
	others := map[ring.NodeID]place{}
	for id, x := range n.mu.remembered {
		if id != from && x.cluster == k.Cluster {
			others[id] = x.place
		}
	}
	return others
}

// foundNow is an operator's word to a node that waits: see `shoal init`.
func (n *Node) foundNow() answer {
	n.mu.Lock()
	waits := n.mu.ring == nil
	if waits {
		n.mu.founding.Tell()
	}
	n.mu.Unlock()
	if !waits {
		return answer{Refused: "this node is a member of a cluster already"}
	}
	for end := time.Now().Add(foundTimeout); time.Now().Before(end) && n.ctx.Err() == nil; n.sleep(tickEvery) {
		if m := n.currentMap(); m != nil {
			return answer{Map: m.Append(nil)}
		}
	}
	return answer{Retry: "not yet: " + backend{n}.Ready()}
}

// Found tells the waiting node at a peer address to found a cluster with whoever is there, and returns the members'
// names. Of tls it takes what nodes use.
func Found(ctx context.Context, addr string, secret []byte, tls TLS, world World) ([]string, error) {
	t := tcp.New(tcp.Config{
		Dial: world.Dial, Secret: secret, IsLoopback: world.IsLoopback, Security: tls.Cluster,
		Certificates: tls.Certificates,
		Self: func() tcp.Identity {
			return tcp.Identity{
				Node: ring.NodeID(world.Random() | 1), Oldest: wire.OldestVersion, Version: wire.ProtocolVersion,
			}
		},
		OnFrame: func(ring.NodeID, uint64, []byte, bool) {},
	})
	defer t.Close()
	n := &Node{transport: t}
	a, err := n.ask(ctx, addr, question{Found: true})
	if err == nil && a.Map == nil {
		err = errors.New(a.Refused + a.Retry)
	}
	if err != nil {
		return nil, fmt.Errorf("%s: %w", addr, err)
	}
	m, err := ring.DecodeMap(a.Map)
	if err != nil {
		return nil, err
	}
	names := make([]string, len(m.Members))
	for i, x := range m.Members {
		names[i] = x.Name
	}
	slices.Sort(names)
	return names, nil
}
