package strong

import (
	"maps"
	"slices"
	"testing"

	pb "go.etcd.io/raft/v3/raftpb"

	"shoal/internal/causal"
	"shoal/internal/wire"
	"shoal/ring"
)

// damagedStore is a rowStore that cannot read the key "bad", and keeps no log.
type damagedStore struct{ *rowStore }

func (damagedStore) Together(f func())         { f() }
func (damagedStore) Keep(wire.Ref, causal.Row) {}

func (s damagedStore) Look(ref wire.Ref) (causal.Row, error) {
	if string(ref.Key) == "bad" {
		return causal.Row{}, causal.ErrUnreadable
	}
	return s.rowStore.Look(ref)
}

func (damagedStore) List(
	_ ring.Partition, from ring.Cursor, _, _ int, _ int64, _ func(ring.Cursor, []byte, causal.Kind),
) (ring.Cursor, bool, error) {
	return from, true, nil
}

// storedGroup returns a group of node 1 whose stored replica, of the current generation, is not running.
func storedGroup() (*group, *rowStore) {
	a, rows := newApplier()
	a.store, a.stats, a.modes[0] = damagedStore{rows}, &Stats{}, ring.DatabaseMode{Mode: ring.Strong, Generation: 7}
	a.cfg.Self, a.cfg.Random = 1, func() uint64 { return 100 }
	a.exists, a.generation = true, 7
	return &group{env: a.env, disk: a.disk}, rows
}

// An entry may hold a transaction, and ends with the clocks that cover its rows.
func TestARecoveryAppliesWholeEntriesAroundAnUnreadableKey(t *testing.T) {
	g, store := storedGroup()
	d, seq := g.disk, uint64(0)
	for _, keys := range [][]string{{"before", "bad", "after"}, {"later"}} {
		var data []byte
		for _, key := range keys {
			seq++
			dot := causal.Dot{Actor: 99, Seq: seq}
			row := causal.Row{
				Versions: []causal.Version{{Dot: dot, Kind: causal.KindString}}, Vector: causal.Vector{dot},
			}
			if key == "bad" {
				row = causal.Row{Vector: row.Vector, Delta: &causal.Delta{Kind: causal.KindHash}}
			}
			data, _ = appendRow(appendNumbers(data, uint64(recordPut)), []byte(key), row)
		}
		d.last++
		d.log.add(&pb.Entry{Index: new(d.last), Data: appendNumbers(data, uint64(recordClocks), seq, 1, 0)})
	}
	d.state.conf = &pb.ConfState{}
	if err := g.recover(); err != nil {
		t.Fatal(err)
	}
	got := slices.Sorted(maps.Keys(store.rows))
	if !slices.Equal(got, []string{"after", "before", "later"}) || d.state.seen.Of(99) != seq {
		t.Errorf("the new generation has the keys %q, and has seen %v", got, d.state.seen)
	}
}

// STRONG RECOVER refuses while a majority of Status.Voters answers. A joint configuration needs two majorities.
func TestAJointConfigurationReportsTheVotersThatLackAMajority(t *testing.T) {
	type ids = []uint64
	type nodes = []ring.NodeID
	members := []member{{10, 1}, {20, 2}, {30, 3}, {40, 4}, {21, 2}}
	for name, x := range map[string]struct {
		outgoing, incoming, answering ids
		want                          nodes
	}{
		"the first voter is lost":  {ids{40}, ids{20, 30, 40}, ids{20, 30}, nodes{4}},
		"the new voters are lost":  {ids{40}, ids{20, 30, 40}, ids{40}, nodes{2, 3, 4}},
		"both have a majority":     {ids{10, 20, 30}, ids{20, 30, 40}, ids{20, 30}, nodes{2, 3, 4}},
		"a node has a new replica": {ids{20, 30, 40}, ids{21, 30, 40}, ids{21, 30}, nodes{0, 3, 4}},
	} {
		g, _ := storedGroup()
		s := &g.disk.state
		s.conf = &pb.ConfState{Voters: x.incoming, VotersOutgoing: x.outgoing}
		s.members = slices.DeleteFunc(slices.Clone(members), func(m member) bool { return !s.votes(m.id) })
		for _, id := range x.answering {
			p := &peer{id: s.nodeOf(id)}
			p.adverts[0] = advert{generation: 7, replica: id}
			g.peers = append(g.peers, p)
		}
		if got := g.status().Voters; !slices.Equal(got, x.want) {
			t.Errorf("%s: the voters are %v, want %v", name, got, x.want)
		}
	}
}
