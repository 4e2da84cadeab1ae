package node

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"shoal/internal/member"
	"shoal/internal/transport/tcp"
	"shoal/ring"
)

// A member knocks at the addresses of the others, once after its start and for as long as it has no connection with
// them: to say where it lives today, to hear where the others do, and whether it still is a member. Where it finds
// another node in a member's place, one of them is wrong:
//
//	there answers                           then
//	a node without a ring map               it is told that it is remembered, and joins instead of founding a
//	                                        cluster; it tells who else did
//	a cluster of one, of the member's name  it takes no more operations; if it holds nothing, it starts over and joins
//	a member that knows better              this node was replaced, and ends
//
// And a member that finds others in the places of so many that no majority is left can never agree on a ring map again:
// if it holds nothing, it starts over, too.

// knock is what a member says.
type knock struct {
	Member  ring.Member    `json:"Member"`  // itself, with its addresses of today
	Boot    uint64         `json:"Boot"`    // its incarnation
	Cluster ring.ClusterID `json:"Cluster"` // of which it is a member
	Epoch   uint64         `json:"Epoch"`   // ... and of which it has this map
	Members int            `json:"Members"` // ... of so many
	For     ring.Member    `json:"For"`     // whom it looks for; zero: whoever is there
}

const (
	knockEvery   = 500 * time.Millisecond // while somebody is missing
	idleKnocks   = 5 * time.Second        // while nobody is
	knockTimeout = 2 * time.Second
	seedsEvery   = 4 // rounds
	takenFor     = 3 * time.Second
)

// ErrReset is why a node ends that is to be started again at once: it has given up its identity, and joins as a new
// node.
var ErrReset = errors.New("the node starts over with an empty folder")

// metaReset marks a folder whose content is to be dropped at the next start.
const metaReset = "anew"

// run goes on for as long as the node is a member.
func (k *knocker) run() {
	select {
	case <-k.n.ready:
	case <-k.n.ctx.Done():
	}
	for round := 0; k.n.ctx.Err() == nil; round++ {
		wait := idleKnocks
		if k.round(round%seedsEvery == 0) {
			wait = knockEvery
		}
		k.n.directory.keep()
		k.n.progress.save(k.n.directory.shown.Load())
		select {
		case <-k.n.ctx.Done():
		case <-time.After(wait):
		case <-k.n.parted:
		}
	}
}

// knocker knocks at each place by itself: one that swallows what it is sent holds up no other.
type knocker struct {
	n *Node

	mu    sync.Mutex
	under map[ring.NodeID]bool      // way; 0: those that the node was told to join
	taken map[ring.NodeID]time.Time // since when another node answers in the place of a member
	told  map[ring.NodeID]bool      // who knows where this node lives

	duplicates member.Duplicates
}

// round knocks where it is due and reports whether anybody is sought.
func (k *knocker) round(seeds bool) (seeks bool) {
	k.mu.Lock()
	m, missing := k.missing()
	k.mu.Unlock()
	say := knock{
		Member: k.n.member(), Boot: uint64(k.n.store.Incarnation()), Cluster: m.Cluster, Epoch: m.Epoch,
		Members: len(m.Members),
	}
	for _, x := range missing {
		say.For = x
		k.knock(say, []string{x.Peer})
	}
	alone := len(m.Members) == 1 && len(k.n.opts.Join) > 0
	if seeds && (len(missing) > 0 || alone) {
		say.For = ring.Member{}
		k.knock(say, k.n.id.Seeds)
	}
	k.mu.Lock()
	defer k.mu.Unlock()
	taken := 0
	for _, x := range missing {
		if since, ok := k.taken[x.ID]; ok && time.Since(since) > takenFor {
			taken++
		}
	}
	if taken > 0 && taken*2 >= len(m.Members) {
		if err := k.n.reset(
			"others have taken the places of its cluster's other members, which can never change again"); err != nil {
			k.n.fail(err)
		}
	}
	return len(missing) > 0 || alone
}

// knock knocks at addresses, unless it still does.
func (k *knocker) knock(say knock, addrs []string) {
	k.mu.Lock()
	busy := k.under[say.For.ID]
	k.under[say.For.ID] = true
	k.mu.Unlock()
	if busy {
		return
	}
	k.n.spawn(func() {
		ctx, cancel := context.WithTimeout(k.n.ctx, knockTimeout)
		defer cancel()
		met, taken, err := k.knockAt(ctx, say, k.n.asker.allAddresses(ctx, addrs))
		if err != nil && k.n.ctx.Err() == nil {
			k.n.fail(err)
		}
		k.mu.Lock()
		defer k.mu.Unlock()
		delete(k.under, say.For.ID)
		k.told[say.For.ID] = k.told[say.For.ID] || met
		if _, was := k.taken[say.For.ID]; !taken {
			delete(k.taken, say.For.ID)
		} else if !was {
			k.taken[say.For.ID] = time.Now()
		}
	})
}

// tellAgain has a peer told this node's address once more: while the two were apart, it may have heard another from a
// copy of this node's data directory.
func (k *knocker) tellAgain(peer ring.NodeID) {
	k.mu.Lock()
	defer k.mu.Unlock()
	delete(k.told, peer)
}

// missing lists the members that this node has no connection with, or that it has not told where it lives.
func (k *knocker) missing() (m *ring.Map, out []ring.Member) {
	m = k.n.directory.shown.Load()
	k.n.mu.Lock()
	defer k.n.mu.Unlock()
	for _, x := range m.Members {
		if x.ID != k.n.id.Node && (!k.n.mu.Linked(x.ID) || !k.told[x.ID]) {
			out = append(out, x)
		}
	}
	return m, out
}

// knockAt reports whether the member that is sought was met, or all that answers is in its place. The error ends this
// node.
func (k *knocker) knockAt(ctx context.Context, said knock, addrs []string) (met, taken bool, err error) {
	others, unknown, own := 0, 0, k.n.currentMap()
	for _, h := range k.n.asker.askAll(ctx, addrs, question{Probe: &said}) {
		switch {
		case errors.Is(h.err, tcp.ErrSelf):
			continue
		case h.err != nil:
			unknown++
			continue
		case h.Refused != "" && k.n.knowsOfLeaving(said.For.ID):
			continue
		case h.Refused != "":
			return false, false, errors.New(h.Refused)
		}
		if err := k.heardOfDuplicate(h.Node, h.Running); err != nil {
			return false, false, err
		}
		if h.Running != nil || h.Node == k.n.id.Node {
			unknown++
			continue
		}
		k.n.directory.learn(h.Places)
		theirs, err := ring.DecodeMap(h.Map)
		switch {
		case err != nil && h.Node == said.For.ID: // it is about to take the map
			unknown++
		case err != nil:
			others++
		case theirs.Cluster == said.Cluster: // perhaps another member has the address today
			unknown++
			met = met || h.Node == said.For.ID
			if _, ok := theirs.Member(k.n.id.Node); ok {
				k.n.tick(func(now int64) { k.n.mu.Adopt(now, theirs) })
			}
		case theirs.Succeeds(own):
			return false, false, k.n.heardForced(theirs)
		case own.Succeeds(theirs): // it has not heard yet
			unknown++
		case said.Members == 1 && len(k.n.opts.Join) > 0:
			return false, false, k.resetOr(fmt.Sprintf("it is the only member of a cluster of its own, while the "+
				"node at %s, which it is told to join, belongs to another", h.addr))
		default:
			others++
		}
	}
	return met, others > 0 && unknown == 0, nil
}

// heardOfDuplicate takes in a peer's report of another process of this node; nil: it knows none. The error stops this
// process.
func (k *knocker) heardOfDuplicate(peer ring.NodeID, other *place) error {
	k.mu.Lock()
	defer k.mu.Unlock()
	if other == nil {
		k.duplicates.Clear(peer)
		return nil
	}
	self, connected := uint64(k.n.store.Incarnation()), len(k.n.transport.Links()) > 0
	if k.duplicates.Report(k.n.now(), peer, self, other.Boot, connected) {
		return k.n.opts.duplicateOf(other.Peer)
	}
	return nil
}

// resetOr gives up the node's identity if it holds nothing, else it says why it cannot go on.
func (k *knocker) resetOr(why string) error {
	if err := k.n.reset(why); err != nil {
		return err
	}
	return k.n.opts.unusable("%s. It holds %d keys", why, k.n.Status().OwnKeys)
}

// reset ends a node that holds nothing, with ErrReset: started again it is a new one. Nil: it holds something.
func (n *Node) reset(why string) error {
	empty := false
	n.tick(func(int64) {
		hints, _ := n.store.HintStats()
		if empty = n.ownKeys() == 0 && n.store.Stats().Tombstones == 0 && hints == 0; empty {
			n.mu.displaced = "this node starts over: " + why
		}
	})
	if !empty {
		return nil
	}
	n.log.Warn("the node holds nothing and starts over", "why", why)
	if err := n.store.SetMeta(metaReset, []byte(why)); err != nil {
		return err
	}
	return ErrReset
}

// answer answers a member of this cluster, or of another one.
func (k *knocker) answer(from tcp.Identity, said knock) answer {
	if err := said.Member.Validate(); err != nil {
		return answer{Refused: err.Error()}
	}
	a := answer{Node: k.n.id.Node}
	sought := said.For.Name == k.n.opts.Name && said.For.ID != k.n.id.Node
	k.n.mu.Lock()
	m := k.n.mu.ring
	if m == nil && sought {
		a.Places = k.n.entrant.remember(from.Node, &said)
	}
	k.n.mu.Unlock()
	if m == nil {
		return a
	}
	if m.Cluster != said.Cluster {
		if sought && len(m.Members) == 1 && said.Members > 1 {
			k.displace(said.Member)
		}
		a.Map = m.Append(nil)
		return a
	}
	if _, ok := m.Member(from.Node); !ok {
		if said.Epoch >= m.Epoch { // this node is the one that is behind: its folder was put back from a copy
			return a
		}
		return answer{Refused: member.Expulsion(m, said.Member).Error()}
	}
	if from.Node == k.n.id.Node {
		return a // a copy of this node, which the other members turn away
	}
	if connected, ok := k.n.transport.Remote(from.Node); ok && connected.Incarnation != from.Incarnation {
		x, _ := k.n.directory.shown.Load().Member(from.Node)
		running := placeOf(x, connected.Incarnation)
		a.Running = &running
		return a
	}
	k.n.directory.learnFrom(from.Node, placeOf(said.Member, said.Boot))
	k.n.directory.redial(k.n.transport)
	a.Map, a.Places = m.Append(nil), k.n.directory.places()
	return a
}

// displace: a cluster remembers this node's name and address as those of a member, and this node is a cluster of one.
// What it answers is not what the cluster would.
func (k *knocker) displace(by ring.Member) {
	why := fmt.Sprintf("this node founded a cluster of its own, but %s at %s remembers it as a member of another",
		by.Name, by.Peer)
	if err := k.n.reset(why); err != nil {
		k.n.fail(err)
		return
	}
	k.n.mu.Lock()
	first := k.n.mu.displaced == ""
	k.n.mu.displaced = why + ". It holds keys: take what you need of them (start it with another --listen for that), " +
		"then start it with an empty folder"
	k.n.mu.Unlock()
	if first {
		k.n.log.Error("takes no more operations", "why", why, "keys", k.n.Status().OwnKeys)
	}
}
