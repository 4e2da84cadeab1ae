package online

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"sync"
	"time"

	"shoal/internal/snapshot"
	"shoal/ring"
)

// Members is how a Cluster reaches the Owner of each node, its own included.
type Members interface {
	Map() *ring.Map
	Reachable(id ring.NodeID) bool
	Near(id ring.NodeID) bool // it is in this node's site
	Ask(ctx context.Context, to ring.Member, q Request) (Reply, error)
}

const (
	// requestTimeout leaves time for catching up, and for encoding the largest row.
	requestTimeout = 2 * time.Minute
	closeTimeout   = time.Second
)

// Cluster reads snapshots from the owners of partitions. It is safe for concurrent use.
type Cluster struct {
	ctx     context.Context // ends with the node
	members Members

	mu     sync.Mutex
	failed map[ring.Partition]ring.NodeID // the owner whose stream failed last, which is asked last
}

// NewCluster returns a Cluster whose requests end with ctx.
func NewCluster(ctx context.Context, members Members) *Cluster {
	return &Cluster{ctx: ctx, members: members, failed: map[ring.Partition]ring.NodeID{}}
}

// Describe describes the cluster for SNAPSHOT INFO.
func (c *Cluster) Describe() snapshot.Cluster {
	m := c.members.Map()
	return snapshot.Cluster{
		ID: m.Cluster.String(), Partitions: m.Q, Nodes: len(m.Members), Strong: KeptStrong(m).List(),
	}
}

// Open takes a snapshot of a partition at the first owner that can. With partial, it accepts one that may lack
// acknowledged writes if there is no other.
func (c *Cluster) Open(p ring.Partition, partial bool) (*Stream, error) {
	s, err := c.open(Opening{Partition: p})
	if err != nil && partial {
		return c.open(Opening{Partition: p, Partial: true})
	}
	return s, err
}

func (c *Cluster) open(q Opening) (*Stream, error) {
	m := c.members.Map()
	var reasons []string
	for _, id := range c.candidates(m, q.Partition) {
		owner, _ := m.Member(id)
		r, err := c.ask(owner, Request{Open: &q}, requestTimeout)
		if err == nil && r.Header != nil {
			return &Stream{Header: *r.Header, cluster: c, owner: owner, id: r.ID}, nil
		}
		reasons = append(reasons, fmt.Sprintf("%s: %v", owner.Name, err))
	}
	return nil, fmt.Errorf("no owner of partition %d can take a snapshot (%s)",
		q.Partition, strings.Join(reasons, "; "))
}

// candidates returns the owners in the order in which they are asked. The preferred coordinator is first, because it
// has the partition's writes in the order in which they were made. Other sites follow this node's own.
func (c *Cluster) candidates(m *ring.Map, p ring.Partition) []ring.NodeID {
	c.mu.Lock()
	defer c.mu.Unlock()
	var near, far []ring.NodeID
	for _, id := range m.OwnersOf(p) {
		if c.members.Near(id) {
			near = append(near, id)
		} else {
			far = append(far, id)
		}
	}
	owners := slices.Concat(near, far)
	after := slices.Index(owners, c.failed[p]) + 1
	return slices.Concat(owners[after:], owners[:after])
}

func (c *Cluster) ask(to ring.Member, q Request, timeout time.Duration) (Reply, error) {
	if !c.members.Reachable(to.ID) {
		return Reply{}, errors.New("it is not reachable")
	}
	ctx, cancel := context.WithTimeout(c.ctx, timeout)
	defer cancel()
	r, err := c.members.Ask(ctx, to, q)
	if err == nil && r.Err != "" {
		err = errors.New(r.Err)
	}
	return r, err
}

func (c *Cluster) noteEnd(p ring.Partition, owner ring.NodeID, err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	delete(c.failed, p)
	if err != nil {
		c.failed[p] = owner
	}
}

// Stream is the stream of entries of one snapshot.
type Stream struct {
	snapshot.Header

	cluster *Cluster
	owner   ring.Member
	id      string
	unread  []byte
	err     error // io.EOF after the last chunk
}

// Chunk returns the next bytes, which may be none, or io.EOF after the whole snapshot.
func (s *Stream) Chunk() ([]byte, error) {
	if s.err != nil {
		return nil, s.err
	}
	r, err := s.cluster.ask(s.owner, Request{Read: s.id}, requestTimeout)
	if err != nil || r.End {
		s.cluster.noteEnd(ring.Partition(s.Partition), s.owner.ID, err)
		s.err = io.EOF
	}
	if err != nil {
		s.err = fmt.Errorf("the snapshot of partition %d at %s has failed: %v", s.Partition, s.owner.Name, err)
		return nil, s.err
	}
	return r.Data, nil
}

// Read implements io.Reader.
func (s *Stream) Read(p []byte) (n int, err error) {
	for len(s.unread) == 0 && err == nil {
		s.unread, err = s.Chunk()
	}
	n = copy(p, s.unread)
	s.unread = s.unread[n:]
	return n, err
}

// Close releases the snapshot at its owner.
func (s *Stream) Close() {
	if s.err != io.EOF {
		_, _ = s.cluster.ask(s.owner, Request{Close: s.id}, closeTimeout) // otherwise idleTimeout releases it
	}
}
