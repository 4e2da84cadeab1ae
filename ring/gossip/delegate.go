package gossip

import (
	"errors"
	"fmt"
	"net"

	"github.com/hashicorp/memberlist"
)

// maxMembers bounds how many nodes an unauthenticated local process can make this node remember.
const maxMembers = 4096

var (
	errForeign = errors.New("a member of another cluster")
	errName    = errors.New("node ID in the metadata does not match the sender")
	errAddress = errors.New("gossip address is not allowed")
	errCrowd   = errors.New("too many members")
)

// delegate implements memberlist's callbacks. memberlist holds its lock during them, so they must not block or call it.
type delegate struct{ g *Gossip }

var (
	_ memberlist.Delegate         = delegate{}
	_ memberlist.EventDelegate    = delegate{}
	_ memberlist.AliveDelegate    = delegate{}
	_ memberlist.MergeDelegate    = delegate{}
	_ memberlist.ConflictDelegate = delegate{}
)

// NodeMeta returns this node's announcement.
func (d delegate) NodeMeta(limit int) []byte {
	if b := *d.g.announced.Load(); len(b) <= limit {
		return b
	}
	return nil
}

// NotifyMsg does nothing: there are no user messages.
func (d delegate) NotifyMsg([]byte) {}

// GetBroadcasts returns nothing to send along.
func (d delegate) GetBroadcasts(int, int) [][]byte { return nil }

// LocalState returns nothing to send along.
func (d delegate) LocalState(bool) []byte { return nil }

// MergeRemoteState does nothing: there is no state beside membership.
func (d delegate) MergeRemoteState([]byte, bool) {}

// NotifyAlive rejects a node that belongs to another cluster or whose ID does not match its name. memberlist itself
// rejects a known ID at another address while the known node is alive.
func (d delegate) NotifyAlive(n *memberlist.Node) error {
	_, err := d.judge(n)
	return err
}

// NotifyMerge refuses to merge with a member list that contains a node of another cluster.
func (d delegate) NotifyMerge(nodes []*memberlist.Node) error {
	for _, n := range nodes {
		if a, err := decodeAnnouncement(n.Meta); err == nil && a.cluster != d.g.cfg.Cluster {
			return fmt.Errorf("%s is %w", n.Name, errForeign)
		}
	}
	return nil
}

// NotifyConflict logs a second node that claims a known ID. The first node is kept.
func (d delegate) NotifyConflict(known, other *memberlist.Node) {
	d.g.log.print(fmt.Sprintf("node %s is already known at %s; ignoring its claim to be at %s",
		known.Name, known.Address(), other.Address()))
}

// NotifyJoin records a node that joined.
func (d delegate) NotifyJoin(n *memberlist.Node) { d.alive(n) }

// NotifyUpdate records a node whose metadata changed.
func (d delegate) NotifyUpdate(n *memberlist.Node) { d.alive(n) }

// NotifyLeave records a node that left or failed.
func (d delegate) NotifyLeave(n *memberlist.Node) {
	if a, err := decodeAnnouncement(n.Meta); err == nil {
		d.g.view.dead(a.node)
	}
}

func (d delegate) alive(n *memberlist.Node) {
	if a, err := d.judge(n); err == nil {
		d.g.view.alive(Member{ID: a.node, Meta: a.meta, Addr: n.Address()})
	}
}

func (d delegate) judge(n *memberlist.Node) (announcement, error) {
	a, err := decodeAnnouncement(n.Meta)
	switch {
	case err != nil:
		return a, err
	case a.cluster != d.g.cfg.Cluster:
		return a, errForeign
	case a.node.String() != n.Name:
		return a, errName
	case a.node == d.g.cfg.Self:
		// memberlist needs its own node at any address, and itself rejects others that claim the ID.
		return a, nil
	case !d.g.cfg.trusted(&net.UDPAddr{IP: n.Addr, Port: int(n.Port)}):
		return a, errAddress
	case d.g.view.full(a.node):
		return a, errCrowd
	}
	return a, nil
}
