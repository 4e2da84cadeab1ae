package online

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"testing"
	"time"

	"shoal/internal/causal"
	"shoal/internal/snapshot"
	"shoal/ring"
	"shoal/test/bubble"
)

// fakeNode has one replica, whose rows are strings of actor 1.
type fakeNode struct {
	seqs         []uint64 // of the rows
	value        []byte
	clock        causal.Clock
	quorum, done bool
	failAt       int // the number of the row that is corrupt, from 1
	open         int

	ring  *ring.Map
	await func() error // see AwaitStrong
}

func newFakeNode(rows int, value string) *fakeNode {
	n := &fakeNode{quorum: true, done: true, value: []byte(value)}
	for seq := uint64(1); seq <= uint64(rows); seq++ {
		n.seqs = append(n.seqs, seq)
		n.clock.Add(causal.Dot{Actor: 1, Seq: seq})
	}
	return n
}

func (n *fakeNode) Now() int64                       { return time.Now().UnixMilli() }
func (n *fakeNode) Rest(time.Duration) time.Duration { return 0 }
func (n *fakeNode) Clock() *causal.Clock             { return &n.clock }

func (n *fakeNode) CatchUp(int64) CatchUp {
	return CatchUp{Quorum: n.quorum, Done: n.done}
}

func (n *fakeNode) Map() *ring.Map { return n.ring }

func (n *fakeNode) AwaitStrong(_ context.Context, dbs ring.DatabaseSet) error {
	if dbs == 0 || n.await == nil {
		return nil
	}
	return n.await()
}

// FreezeStrong returns two rows that the clock of the merging replica does not cover.
func (n *fakeNode) FreezeStrong(int, bool) (Rows, error) {
	n.open++
	return &fakeRows{node: n, seqs: []uint64{100, 101}}, nil
}

func (n *fakeNode) WithReplica(_ ring.Partition, f func(Replica)) error {
	f(n)
	return nil
}

func (n *fakeNode) Freeze() (Rows, int64, error) {
	n.open++
	return &fakeRows{node: n, seqs: n.seqs, clock: n.clock.Clone()}, n.Now(), nil
}

type fakeRows struct {
	node  *fakeNode
	seqs  []uint64
	clock causal.Clock
	read  int
}

func (r *fakeRows) Clock() *causal.Clock { return &r.clock }
func (r *fakeRows) Close()               { r.node.open-- }

func (r *fakeRows) Next() ([]byte, causal.Row, error) {
	if r.read == len(r.seqs) {
		return nil, causal.Row{}, io.EOF
	}
	dot := causal.Dot{Actor: 1, Seq: r.seqs[r.read]}
	r.read++
	if r.read == r.node.failAt {
		return nil, causal.Row{}, errors.New("corrupt")
	}
	v := causal.Version{Dot: dot, Kind: causal.KindString, Payload: r.node.value}
	return fmt.Append(nil, "key", dot.Seq), causal.Row{Versions: []causal.Version{v}, Vector: causal.Vector{dot}}, nil
}

// fakeMembers are the owners of a cluster's only partition.
type fakeMembers struct {
	ring   ring.Map
	owners map[ring.NodeID]*Owner
}

func clusterOf(t *testing.T, nodes ...*fakeNode) *Cluster {
	m := &fakeMembers{ring: ring.Map{Q: 1, Owners: [][]ring.NodeID{nil}}, owners: map[ring.NodeID]*Owner{}}
	for i, n := range nodes {
		member := ring.Member{ID: ring.NodeID(i + 1), Name: fmt.Sprint("n", i+1)}
		m.ring.Members, m.ring.Owners[0] = append(m.ring.Members, member), append(m.ring.Owners[0], member.ID)
		m.owners[member.ID] = NewOwner(n, member.Name, 1)
	}
	return NewCluster(t.Context(), m)
}

func (m *fakeMembers) Map() *ring.Map             { return &m.ring }
func (m *fakeMembers) Reachable(ring.NodeID) bool { return true }
func (m *fakeMembers) Near(ring.NodeID) bool      { return true }

func (m *fakeMembers) Ask(ctx context.Context, to ring.Member, q Request) (Reply, error) {
	return m.owners[to.ID].Answer(ctx, q), nil
}

func mustOpen(t *testing.T, c *Cluster, partial bool) *Stream {
	t.Helper()
	s, err := c.Open(0, partial)
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func countEntries(s *Stream) (n int, err error) {
	for r := snapshot.NewReader(s); ; n++ {
		if _, err := r.Next(); err == io.EOF {
			return n, nil
		} else if err != nil {
			return n, err
		}
	}
}

func TestRowsLargerThanAChunkArriveWhole(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		node := newFakeNode(3, strings.Repeat("v", chunkBytes*3/2))
		if n, err := countEntries(mustOpen(t, clusterOf(t, node), false)); n != 3 || err != nil || node.open != 0 {
			t.Errorf("got %d entries and %v, and %d snapshots stay open", n, err, node.open)
		}
	})
}

func TestASnapshotWithAGapFailsOnlyIfTheGapCanBeFilled(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		for filled, torn := range map[uint64]bool{3: true, 5: true, 9: false} {
			node := newFakeNode(2, "v")
			for _, seq := range []uint64{4, 6} { // the writes 3 and 5 have not arrived
				node.seqs = append(node.seqs, seq)
				node.clock.Add(causal.Dot{Actor: 1, Seq: seq})
			}
			s := mustOpen(t, clusterOf(t, node), false)
			node.clock.Add(causal.Dot{Actor: 1, Seq: filled})
			_, err := countEntries(s)
			if (err != nil) != torn || torn && !strings.Contains(err.Error(), errTorn.Error()) {
				t.Errorf("write %d arrives later: got %v", filled, err)
			}
		}
	})
}

func TestAPartialSnapshotIsTheLastResort(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		isolated, other := newFakeNode(1, "v"), newFakeNode(1, "v")
		isolated.quorum = false
		c := clusterOf(t, isolated, other)
		if s := mustOpen(t, c, true); s.Node != "n2" || s.Partial {
			t.Errorf("got %+v although n2 has a quorum", s.Header)
		}
		other.quorum, other.done = false, false
		if _, err := c.Open(0, false); err == nil || !strings.Contains(err.Error(), "n2: "+errNoQuorum.Error()) {
			t.Errorf("without a quorum: got %v", err)
		}
		if s := mustOpen(t, c, true); !s.Partial {
			t.Errorf("got %+v, which is not marked as partial", s.Header)
		}
	})
}

func mapWithMode(mode ring.Mode) *ring.Map {
	return (&ring.Map{Q: 1, Owners: [][]ring.NodeID{nil}}).WithModes(ring.Modes{{Mode: mode}})
}

func TestASnapshotHasTheCompleteCopyOfADatabase(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		const merging, strong = 5, 2 // rows
		for mode, want := range map[ring.Mode]int{
			ring.Merging: merging, ring.BecomingStrong: merging, ring.Strong: strong, ring.BecomingMerging: strong,
		} {
			node := newFakeNode(merging, "v")
			node.ring = mapWithMode(mode)
			s := mustOpen(t, clusterOf(t, node), false)
			node.clock.Add(causal.Dot{Actor: 1, Seq: merging + 1})
			if n, err := countEntries(s); n != want || err != nil || node.open != 0 {
				t.Errorf("%v: got %d entries and %v, and %d snapshots stay open", mode, n, err, node.open)
			}
		}
	})
}

func TestASnapshotNeedsItsStrongDatabasesUpToDate(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		node, behind := newFakeNode(1, "v"), errors.New("no majority")
		node.ring, node.await = mapWithMode(ring.Strong), func() error { return behind }
		c := clusterOf(t, node)
		if _, err := c.Open(0, false); err == nil || !strings.Contains(err.Error(), behind.Error()) {
			t.Errorf("without a majority: got %v", err)
		}
		if s := mustOpen(t, c, true); !s.Partial {
			t.Errorf("got %+v, which is not marked as partial", s.Header)
		}
		node.await = func() error {
			node.ring = mapWithMode(ring.Merging)
			return nil
		}
		if _, err := c.Open(0, false); err == nil || !strings.Contains(err.Error(), errSwitched.Error()) {
			t.Errorf("after a switch: got %v", err)
		}
	})
}

func TestAbandonedSnapshotsAreLimitedAndReleased(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		node := newFakeNode(1, "v")
		c := clusterOf(t, node)
		first := mustOpen(t, c, false)
		for range maxOpen - 1 {
			mustOpen(t, c, false)
		}
		if _, err := c.Open(0, false); err == nil {
			t.Error("a node serves more snapshots than its limit")
		}
		time.Sleep(idleTimeout + time.Second)
		if _, err := countEntries(first); err == nil {
			t.Error("a released snapshot ends without an error")
		}
		mustOpen(t, c, false).Close()
		if node.open != 0 {
			t.Errorf("%d snapshots stay open", node.open)
		}
	})
}

func TestAnExportReadsAPartitionAgainFromTheNextOwner(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		value := strings.Repeat("v", chunkBytes/2)
		corrupt, sound := newFakeNode(10, value), newFakeNode(10, value)
		corrupt.failAt = 8
		var got, want bytes.Buffer
		if x, err := clusterOf(t, corrupt, sound).Export(&got, Contents{}); err != nil || x.Keys != 10 {
			t.Fatalf("got %+v, %v", x, err)
		}
		if _, err := clusterOf(t, sound).Export(&want, Contents{}); err != nil || got.String() != want.String() {
			t.Errorf("the file differs from one without a failure (%v)", err)
		}
		if _, err := clusterOf(t, corrupt).Export(io.Discard, Contents{}); err == nil {
			t.Error("the export succeeds although its only owner fails")
		}
	})
}
