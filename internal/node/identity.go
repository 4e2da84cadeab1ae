package node

import (
	"encoding/json"
	"fmt"
	"slices"

	"github.com/cockroachdb/pebble/v2/vfs"

	"shoal/engine"
	"shoal/ring"
)

// identity is who this node is, for as long as its folder exists: no folder, no identity.
type identity struct {
	Node  ring.NodeID `json:"Node"`
	Name  string      `json:"Name"`
	Seeds []string    `json:"Seeds"` // peer addresses to try

	Replaces bool `json:"Replaces,omitempty"` // it was taken in in the place of a member that was gone

	acceptor ring.AcceptorState
}

// The keys of the engine's small keyspace.
const (
	metaIdentity = "identity"
	metaMap      = "map"
	metaAcceptor = "acceptor"

	metaLibraries = "libraries"
	metaUsers     = "users"
)

// unusable is why a node does not start in its folder, and what to do.
func (o *Options) unusable(format string, args ...any) error {
	return fmt.Errorf("the folder %s cannot be used: %w. Put it back from a copy, or start the node with an empty "+
		"folder and --join to be filled from the other members", o.Dir, fmt.Errorf(format, args...))
}

func wrongName(dir, owner, name string) error {
	return fmt.Errorf("the data directory %s belongs to the node %q, not %q: start it under its own name, or use "+
		"another directory", dir, owner, name)
}

// recover reads who this node is and which map it had, or makes a new identity in an empty folder. The map is nil for
// a node that has not founded or joined a cluster yet.
func (n *Node) recover() (*ring.Map, error) {
	m, err := n.recoverMap()
	if err != nil {
		return nil, err
	}
	raw, err := n.store.Meta(metaIdentity)
	if err == nil && raw != nil {
		err = json.Unmarshal(raw, &n.id)
	}
	if err != nil {
		return nil, n.opts.unusable("the identity is damaged: %w", err)
	}
	holds := m != nil || len(n.store.Partitions()) > 0
	if raw == nil {
		if holds { // rows of whoever it was must not get into another cluster, or count as another member's
			return nil, n.opts.unusable("it holds data, but the identity is lost")
		}
		n.id = identity{
			Node: ring.NodeID(n.world.Random() | 1), Name: n.opts.Name, Seeds: n.opts.Join, acceptor: n.id.acceptor,
		}
	}
	if n.id.Name != n.opts.Name {
		return nil, wrongName(n.opts.Dir, n.id.Name, n.opts.Name)
	}
	for _, a := range n.opts.Join {
		if !slices.Contains(n.id.Seeds, a) {
			n.id.Seeds = append(n.id.Seeds, a)
		}
	}
	if err := n.member().Validate(); err != nil {
		return nil, err
	}
	if m == nil && holds { // it must not found another cluster over its rows
		if len(n.id.Seeds) == 0 {
			return nil, n.opts.unusable("it holds data, but the ring map is lost")
		}
		n.opts.Expect = 0
	}
	if m == nil {
		if n.opts.Expect > 1 && len(n.id.Seeds) == 0 {
			return nil, fmt.Errorf("to found a cluster of %d nodes together each must be told to join the others",
				n.opts.Expect)
		}
		if err := ring.ValidateShape(n.opts.foundingN(), n.opts.partitions()); err != nil {
			return nil, err
		}
	}
	return m, n.saveIdentity()
}

func (n *Node) saveIdentity() error {
	raw, err := json.Marshal(n.id)
	if err != nil {
		return err
	}
	return n.store.SetMeta(metaIdentity, raw)
}

func (n *Node) recoverMap() (*ring.Map, error) {
	raw, err := n.store.Meta(metaAcceptor)
	if err == nil && raw != nil {
		n.id.acceptor, err = ring.DecodeAcceptorState(raw)
	}
	if err != nil {
		return nil, n.opts.unusable("the acceptor state is damaged: %w", err)
	}
	raw, err = n.store.Meta(metaMap)
	if err == nil && raw == nil {
		return nil, nil
	}
	var m *ring.Map
	if err == nil {
		m, err = ring.DecodeMap(raw)
	}
	if err != nil {
		return nil, n.opts.unusable("the ring map is damaged: %w", err)
	}
	if n.opts.N != 0 && n.opts.N != m.N {
		return nil,
			fmt.Errorf("the cluster was founded with N=%d, which cannot be changed: do not start its node with N=%d",
				m.N, n.opts.N)
	}
	return m, nil
}

// NameIn is the name of the node whose folder this is, "" when it has none yet. The node must not run.
func NameIn(disk vfs.FS, dir string) (string, error) {
	raw, err := engine.Peek(engine.Options{FS: disk, Dir: dir}, metaIdentity)
	if err != nil || raw == nil {
		return "", err
	}
	var id identity
	return id.Name, json.Unmarshal(raw, &id)
}

// member is this node as the ring map lists it.
func (n *Node) member() ring.Member {
	return ring.Member{
		ID: n.id.Node, Name: n.opts.Name, Client: n.opts.Announce, Peer: n.opts.AnnouncePeer, Zone: n.opts.Zone,
		Weight: n.opts.Weight, TLS: n.opts.announcedTLS(),
	}
}

// copiesElsewhere reports whether, by the ring map kept in a folder, other members hold copies of all that is in it.
func copiesElsewhere(o engine.Options) bool {
	raw, err := engine.Peek(o, metaMap)
	if err != nil || raw == nil {
		return false
	}
	m, err := ring.DecodeMap(raw)
	return err == nil && m.N > 1 && len(m.Members) > 1
}
