package node

import (
	"encoding/json"
	"fmt"
	"slices"

	"github.com/cockroachdb/pebble/v2/vfs"

	"shoal/engine"
	"shoal/internal/member"
	"shoal/ring"
)

// identity says who a node is. It exists exactly as long as the data directory. Its JSON is a disk format.
type identity struct {
	Node  ring.NodeID `json:"Node"`
	Name  string      `json:"Name"`
	Seeds []string    `json:"Seeds"` // peer addresses to try

	Replaces bool `json:"Replaces,omitempty"` // it was admitted as the replacement of a lost member

	acceptor ring.AcceptorState
}

// unusable returns the error of a node that cannot start in its data directory, with the remedy.
func (o *Options) unusable(format string, args ...any) error {
	return fmt.Errorf("the data directory %s cannot be used: %w. Restore it from a backup, or start the node with an "+
		"empty data directory and --join to sync from the other members", o.Dir, fmt.Errorf(format, args...))
}

func wrongName(dir, owner, name string) error {
	return fmt.Errorf("the data directory %s belongs to the node %q, not %q: start it under its own name, or use "+
		"another directory", dir, owner, name)
}

// loadIdentity reads the node's identity and ring map, or creates an identity in an empty data directory. The map is
// nil for a node that has not bootstrapped or joined a cluster yet. It may reset o.Expect.
func loadIdentity(s *engine.Directory, o *Options, random func() uint64) (*identity, *ring.Map, error) {
	id := new(identity)
	raw, err := s.Meta(metaAcceptor)
	if err == nil && raw != nil {
		id.acceptor, err = ring.DecodeAcceptorState(raw)
	}
	if err != nil {
		return nil, nil, o.unusable("the state of the ring map agreement is corrupt: %w", err)
	}
	m, err := loadMap(s, o)
	if err != nil {
		return nil, nil, err
	}
	raw, err = s.Meta(metaIdentity)
	if err == nil && raw != nil {
		err = json.Unmarshal(raw, id)
	}
	hasData := m != nil || hasReplicas(s)
	switch {
	case err != nil:
		return nil, nil, o.unusable("the identity is corrupt: %w", err)
	case raw == nil && hasData: // its rows must not enter another cluster, or count as another member's
		return nil, nil, o.unusable("it holds data, but the identity is lost")
	case raw == nil:
		id.Node, id.Name, id.Seeds = ring.NodeID(random()|1), o.Name, o.Join
	case id.Name != o.Name:
		return nil, nil, wrongName(o.Dir, id.Name, o.Name)
	}
	for _, a := range o.Join {
		if !slices.Contains(id.Seeds, a) {
			id.Seeds = append(id.Seeds, a)
		}
	}
	if err := o.member(id.Node).Validate(); err != nil {
		return nil, nil, err
	}
	if m == nil {
		if err := o.prepareBootstrap(hasData, id.Seeds); err != nil {
			return nil, nil, err
		}
	}
	return id, m, writeJSON(s, metaIdentity, id)
}

// prepareBootstrap checks the options of a node without a ring map. One that has data may only join, because it must
// not bootstrap a new cluster over its rows.
func (o *Options) prepareBootstrap(hasData bool, seeds []string) error {
	switch {
	case hasData && len(seeds) == 0:
		return o.unusable("it holds data, but the ring map is lost")
	case hasData:
		o.Expect = 0
	case o.Expect > 1 && len(seeds) == 0:
		return fmt.Errorf("to bootstrap a cluster of %d nodes, each needs --join with the others' addresses", o.Expect)
	}
	return ring.ValidateShape(o.initialN(), o.partitions())
}

// loadMap reads the ring map; nil if there is none.
func loadMap(s metaStore, o *Options) (*ring.Map, error) {
	raw, err := s.Meta(metaMap)
	if err == nil && raw == nil {
		return nil, nil
	}
	var m *ring.Map
	if err == nil {
		m, err = ring.DecodeMap(raw)
	}
	if err != nil {
		return nil, o.unusable("the ring map is corrupt: %w", err)
	}
	if err := member.CheckN(m, o.N); err != nil {
		return nil, err
	}
	return m, nil
}

// NameIn returns the name of the node that owns a data directory; "" if it has none yet. The node must not be running.
func NameIn(disk vfs.FS, dir string) (string, error) {
	raw, err := engine.Peek(engine.Options{FS: disk, Dir: dir}, metaIdentity)
	if err != nil || raw == nil {
		return "", err
	}
	var id identity
	return id.Name, json.Unmarshal(raw, &id)
}

// member returns the ring map entry of a node with these options.
func (o *Options) member(id ring.NodeID) ring.Member {
	return ring.Member{
		ID: id, Name: o.Name, Client: o.Announce, Peer: o.AnnouncePeer, Site: o.Site, Zone: o.Zone,
		Weight: o.Weight,
		TLS:    o.announcedTLS(),
	}
}

// replicatedElsewhere reports whether, according to a data directory's ring map, other members have replicas of all its
// data.
func replicatedElsewhere(o engine.Options) bool {
	raw, err := engine.Peek(o, metaMap)
	if err != nil || raw == nil {
		return false
	}
	m, err := ring.DecodeMap(raw)
	return err == nil && m.N > 1 && len(m.Members) > 1
}

// IsResized reports whether a data directory belongs to a cluster whose N has been changed, so that Options.N no longer
// counts. The node must not be running.
func IsResized(dir string) bool {
	raw, err := engine.Peek(engine.Options{FS: vfs.Default, Dir: dir}, metaMap)
	if err != nil || raw == nil {
		return false
	}
	m, err := ring.DecodeMap(raw)
	return err == nil && m.Resized()
}
