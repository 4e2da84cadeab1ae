package node

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"shoal/internal/member"
	"shoal/internal/transport/tcp"
	"shoal/internal/wire"
	"shoal/ring"
)

// A node with an empty folder has no ring map. It asks all that it was told to join, again and again: if one has a map,
// it joins that cluster; if none has, they found one together once all that are expected are there (ring.Bootstrap). It
// never founds one by itself, unless it was told neither whom to join nor whom to expect.

const (
	roundEvery   = 100 * time.Millisecond
	roundTimeout = 1500 * time.Millisecond
	rememberFor  = 10_000 // ms that a node holds back from founding after a member of a cluster has looked for it
	listenFirst  = time.Second
	foundTimeout = 8 * time.Second // two rounds and more, also when an address swallows what it is sent
)

// entrant is a node until it has a ring map.
type entrant struct {
	n        *Node
	waitsFor atomic.Pointer[string] // what clients are told meanwhile

	// under the node's lock
	founding   *ring.Bootstrap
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
func (e *entrant) enter() {
	said, at := "", time.Time{}
	if e.alone && e.n.opts.Expect == 0 {
		e.waits("listening whether a cluster remembers this node, before it founds one of its own")
		e.n.sleep(listenFirst) // members look for it every half second
	}
	for e.n.ctx.Err() == nil {
		m, why, err := e.tryToEnter()
		if m != nil {
			if err = e.n.saveIdentity(); err == nil { // whether it replaces another is durable before the map is
				err = e.n.store.SetMeta(metaMap, m.Append(nil))
			}
			if err == nil {
				err = e.n.install(m)
			}
		}
		switch {
		case err != nil:
			e.n.fail(err)
			return
		case m != nil:
			return
		}
		e.waits(why)
		if since := time.Since(at); since > maxReplyLog || why != said && since > time.Second {
			said, at = why, time.Now()
			e.n.log.Info(why)
		}
		e.n.sleep(roundEvery)
	}
}

func (n *Node) sleep(d time.Duration) {
	select {
	case <-n.ctx.Done():
	case <-time.After(d):
	}
}

// waits is what clients are told meanwhile.
func (e *entrant) waits(why string) { e.waitsFor.Store(&why) }

// tryToEnter asks everybody once. It returns a map that lists this node, or what it waits for, or why it gives up.
func (e *entrant) tryToEnter() (*ring.Map, string, error) {
	ctx, cancel := context.WithTimeout(e.n.ctx, roundTimeout)
	defer cancel()
	// for good: the next start may find itself cut off, and must not found then either
	for _, addr := range e.rememberedBy() {
		if !slices.Contains(e.n.id.Seeds, addr) && len(e.n.id.Seeds) < maxAddresses {
			e.n.id.Seeds = append(e.n.id.Seeds, addr)
			if err := e.n.saveIdentity(); err != nil {
				return nil, "", err
			}
		}
	}
	addrs := e.n.asker.allAddresses(ctx, e.n.id.Seeds)
	if len(e.n.id.Seeds) == 0 {
		return e.found([]ring.Member{e.n.member()}), "", nil
	}
	e.n.mu.Lock()
	e.alone = false
	word, promised := e.founding.Ask(e.n.now()), e.founding.Promised()
	e.n.mu.Unlock()
	var silent []string
	for _, h := range e.n.asker.askAll(ctx, addrs, question{Bootstrap: &word}) {
		switch {
		case errors.Is(h.err, tcp.ErrSelf):
			h.Bootstrap = &word
		case h.err != nil:
			silent = append(silent, fmt.Sprintf("%s: %v", h.addr, h.err))
			continue
		case h.Retry != "" || h.Refused != "":
			silent = append(silent, fmt.Sprintf("%s: %s", h.addr, h.Retry+h.Refused))
			continue
		}
		if h.Map != nil {
			return e.joinAt(h, promised)
		}
		if h.Bootstrap != nil && h.Bootstrap.Member.Validate() == nil {
			e.n.mu.Lock()
			e.founding.Heard(*h.Bootstrap)
			e.n.mu.Unlock()
		}
	}
	if remembered := e.rememberedBy(); len(remembered) > 0 {
		return nil,
			fmt.Sprintf("a cluster remembers a node of this name: waiting for its member at %s to take this one in",
				strings.Join(remembered, ", ")), nil
	}
	e.n.mu.Lock()
	founders, why := e.founding.End()
	e.n.mu.Unlock()
	if founders != nil {
		return e.found(founders), "", nil
	}
	if len(silent) > 0 {
		why += "; no answer from " + strings.Join(silent, ", ")
	}
	return nil, why, nil
}

// joinAt takes the map of who has one, or asks to be taken in.
func (e *entrant) joinAt(h heard, promised uint64) (m *ring.Map, why string, err error) {
	if m, err = ring.DecodeMap(h.Map); err != nil {
		return nil, err.Error(), nil
	}
	if _, ok := m.Member(e.n.id.Node); !ok {
		e.n.mu.Lock()
		promised = e.founding.Promised()
		e.n.mu.Unlock()
		if m, h.answer, why, err = e.askToJoin(h.addr); m == nil {
			return nil, why, err
		}
	}
	if err := e.n.catalog.join(h.Users, e.n.id.Replaces || h.Replaces); err != nil {
		return nil, "cannot store the cluster's users: " + err.Error(), nil
	}
	e.n.mu.Lock()
	defer e.n.mu.Unlock()
	if !e.founding.Take(promised) {
		return nil, "asking again for the ring map", nil
	}
	e.n.id.Replaces = e.n.id.Replaces || h.Replaces
	return m, "", nil
}

// found makes the first map of a cluster.
func (e *entrant) found(founders []ring.Member) *ring.Map {
	var cluster ring.ClusterID
	var key [32]byte
	for _, b := range [][]byte{cluster[:], key[:]} {
		for i := 0; i < len(b); i += 8 {
			binary.BigEndian.PutUint64(b[i:], e.n.world.Random())
		}
	}
	var names []string
	for _, x := range founders {
		names = append(names, x.Name)
	}
	e.n.log.Info("founds a cluster", "members", strings.Join(names, ", "), "n", e.n.opts.foundingN())
	return ring.Found(cluster, key, e.n.opts.foundingN(), e.n.opts.partitions(), founders...)
}

// answerFounding answers a node without a map.
func (e *entrant) answerFounding(asks ring.BootstrapMessage) answer {
	if err := asks.Member.Validate(); err != nil {
		return answer{Refused: err.Error()}
	}
	e.n.mu.Lock()
	defer e.n.mu.Unlock()
	if m := e.n.mu.ring; m != nil {
		return answer{
			Map: m.Append(nil), Replaces: e.n.mu.Roster.Replaces(asks.Member.ID), Users: e.n.catalog.users.All(),
		}
	}
	if e.alone { // it must not be counted for another cluster while it founds its own
		return answer{Retry: "it is about to found a cluster, being told of no other node"}
	}
	w := e.founding.Answer(e.n.now(), asks)
	return answer{Bootstrap: &w}
}

// rememberedBy lists the members of a cluster that look for a node of this name.
func (e *entrant) rememberedBy() (addrs []string) {
	e.n.mu.Lock()
	defer e.n.mu.Unlock()
	for id, x := range e.remembered {
		if e.n.now()-x.at > rememberFor {
			delete(e.remembered, id)
			continue
		}
		addrs = append(addrs, x.place.Peer)
	}
	return addrs
}

// remember notes a member that looks for a node of this name, and returns where the others live that did. They may all
// have moved, so that this is the only place where they can hear of each other. The lock is held.
func (e *entrant) remember(from ring.NodeID, k *knock) map[ring.NodeID]place {
	if _, known := e.remembered[from]; known || len(e.remembered) < maxAddresses {
		e.remembered[from] = seeker{k.Cluster, placeOf(k.Member, k.Boot), e.n.now()}
	}
	others := map[ring.NodeID]place{}
	for id, x := range e.remembered {
		if id != from && x.cluster == k.Cluster {
			others[id] = x.place
		}
	}
	return others
}

// foundNow is an operator's word to a node that waits: see `shoal init`.
func (e *entrant) foundNow() answer {
	e.n.mu.Lock()
	waits := e.n.mu.ring == nil
	if waits {
		e.founding.Tell()
	}
	e.n.mu.Unlock()
	if !waits {
		return answer{Refused: "this node is a member of a cluster already"}
	}
	for end := time.Now().Add(foundTimeout); time.Now().Before(end) && e.n.ctx.Err() == nil; e.n.sleep(tickEvery) {
		if m := e.n.currentMap(); m != nil {
			return answer{Map: m.Append(nil)}
		}
	}
	return answer{Retry: "not yet: " + backend{e.n}.Ready()}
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
	a, err := (&asker{transport: t}).ask(ctx, addr, question{Found: true})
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

// askToJoin returns the map, or why to wait, or the error that ends it.
func (e *entrant) askToJoin(addr string) (*ring.Map, answer, string, error) {
	ctx, cancel := context.WithTimeout(e.n.ctx, joinTimeout+2*time.Second)
	defer cancel()
	a, err := e.n.asker.ask(ctx, addr, question{
		Join: &member.JoinRequest{Member: e.n.member(), N: e.n.opts.N, Staged: e.n.opts.Staged},
	})
	switch {
	case err != nil:
		return nil, a, fmt.Sprintf("waiting to join at %s: %v", addr, err), nil
	case a.Refused != "":
		return nil, a, "", fmt.Errorf("cannot join: %s", a.Refused)
	case a.Map == nil:
		return nil, a, fmt.Sprintf("waiting to join at %s: %s", addr, a.Retry), nil
	}
	m, err := ring.DecodeMap(a.Map)
	if err != nil {
		return nil, a, fmt.Sprintf("the ring map of %s cannot be read: %v", addr, err), nil
	}
	if _, ok := m.Member(e.n.id.Node); !ok {
		return nil, a, fmt.Sprintf("the ring map of %s does not list this node yet", addr), nil
	}
	return m, a, "", nil
}
