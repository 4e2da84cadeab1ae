package handoff

import (
	"fmt"
	"slices"
	"testing"

	"shoal/internal/causal"
	"shoal/internal/wire"
	"shoal/ring"
)

// memory is a HintStore of one partition's replica and of hints for it.
type memory struct {
	replica *causal.Replica // nil: none
	synced  causal.Clock
	rows    map[string]causal.Row
	hints   map[string]causal.Row
	corrupt map[string]bool
	shown   int // hints
	full    bool
}

func (s *memory) Hint(ref wire.Ref) (causal.Row, error) {
	if s.corrupt[string(ref.Key)] {
		return causal.Row{}, causal.ErrUnreadable
	}
	return s.hints[string(ref.Key)], nil
}

func (s *memory) PutHint(ref wire.Ref, row causal.Row) {
	s.hints[string(ref.Key)] = row
	if row.Empty() {
		delete(s.hints, string(ref.Key))
	}
}

func (s *memory) Hints(
	_ ring.Partition, first bool, after wire.Ref, limit int, fn func(ring.Slot, []byte, causal.Row),
) bool {
	var keys []string
	for k := range s.hints { // order-free: sorted below
		keys = append(keys, k)
	}
	slices.Sort(keys)
	for _, k := range keys {
		if !first && k <= string(after.Key) {
			continue
		}
		if limit == 0 {
			return false
		}
		limit--
		s.shown++
		fn(0, []byte(k), s.hints[k])
	}
	return true
}

func (s *memory) HintStats() (int, int64) {
	bytes := 0
	for k, row := range s.hints { // order-free: a sum
		bytes += len(k) + row.Size()
	}
	return len(s.hints), int64(bytes)
}

func (s *memory) HintCount(ring.Partition) int { return len(s.hints) }

func (s *memory) HintParts() []ring.Partition {
	if len(s.hints) == 0 {
		return nil
	}
	return []ring.Partition{0}
}

func (s *memory) Replica(ring.Partition) *causal.Replica { return s.replica }

func (s *memory) Full() bool { return s.full }

func (s *memory) Durable(ring.Partition) *causal.Clock { return &s.synced }

func (s *memory) Row(ref wire.Ref) (causal.Row, error) {
	if s.corrupt[string(ref.Key)] {
		return causal.Row{}, causal.ErrUnreadable
	}
	return s.replica.View(s.rows[string(ref.Key)]), nil
}

func (s *memory) Put(ref wire.Ref, row causal.Row, dots []causal.Dot) {
	s.rows[string(ref.Key)] = row
	s.replica.Mark(dots)
}

func (s *memory) sync() { s.synced = s.replica.Clock.Clone() }

// world has three owners A, B and C of one partition, in that order, and two members D and E that own nothing. The test
// delivers the messages. Of a coordinator, it has only the part that admits a write.
type world struct {
	t        *testing.T
	now      int64
	ring     *ring.Map
	ids      []ring.NodeID
	machines []*Keeper
	stores   []*memory
	up       map[[2]int]bool
	refuses  map[int]bool // writes
	silent   map[int]bool // answers no write
	writes   []int        // by receiver
}

const a, b, c, d, e = 0, 1, 2, 3, 4

func member(id ring.NodeID) ring.Member {
	return ring.Member{
		ID: id, Name: fmt.Sprint("n", id), Client: fmt.Sprintf("h:%d", id), Peer: fmt.Sprintf("h:%d", 100+id),
		Weight: 1,
	}
}

func newWorld(t *testing.T, change func(*HintConfig)) *world {
	x := &world{
		t: t, now: 1_000_000, up: map[[2]int]bool{}, refuses: map[int]bool{}, silent: map[int]bool{},
		writes: make([]int, 5),
	}
	x.ring = ring.NewMap(ring.ClusterID{1}, [32]byte{2}, 3, 1, member(1))
	for id := ring.NodeID(2); id <= 5; id++ {
		next, err := x.ring.WithMember(member(id))
		if err != nil {
			t.Fatal(err)
		}
		x.ring = next
	}
	x.ids = append(append(x.ids, x.ring.OwnersOf(0)...), x.ring.Fallbacks(0)...)
	for i, id := range x.ids {
		s := &memory{
			rows: map[string]causal.Row{}, hints: map[string]causal.Row{}, corrupt: map[string]bool{},
		}
		if i <= c {
			s.replica = &causal.Replica{ActorID: causal.Actor(10 + i)}
		}
		cfg := HintConfig{
			Self: id, Every: 1000, Retry: 100, Timeout: 500, Window: 2, TickRows: 10, MaxPasses: 4, MaxBytes: 1 << 20,
		}
		if change != nil {
			change(&cfg)
		}
		m := NewKeeper(cfg, s)
		m.Install(x.now, x.ring)
		x.machines, x.stores = append(x.machines, m), append(x.stores, s)
	}
	return x
}

func (x *world) index(id ring.NodeID) int { return slices.Index(x.ids, id) }

func (x *world) connect(i, j int) {
	x.up[[2]int{i, j}], x.up[[2]int{j, i}] = true, true
	x.machines[i].Up(x.now, x.ids[j])
	x.machines[j].Up(x.now, x.ids[i])
	x.settle()
}

func (x *world) part(i, j int) {
	x.up[[2]int{i, j}], x.up[[2]int{j, i}] = false, false
	x.machines[i].Down(x.now, x.ids[j])
	x.machines[j].Down(x.now, x.ids[i])
	x.settle()
}

// settle delivers items until none is left.
func (x *world) settle() {
	for quiet := false; !quiet; {
		quiet = true
		for i, m := range x.machines {
			out := slices.Clone(m.Outs())
			m.Reset()
			for _, o := range out {
				to := x.index(o.To)
				if !x.up[[2]int{i, to}] {
					x.t.Fatalf("an item of kind %d for a node that is not connected", o.Msg.Kind)
				}
				quiet = false
				x.machines[to].Step(x.now, x.ids[i], []wire.Message{o.Msg})
				if o.Msg.Kind == wire.MsgWrite {
					x.write(i, to, &o.Msg)
				}
			}
		}
	}
}

// write does what the coordinator at an owner does with a write.
func (x *world) write(from, to int, msg *wire.Message) {
	x.writes[to]++
	if msg.ActorID != 0 || msg.ID&idBit == 0 {
		x.t.Fatalf("life %d id %x", msg.ActorID, msg.ID)
	}
	if x.silent[to] {
		return
	}
	ack := wire.Message{Kind: wire.MsgAck, ID: msg.ID}
	if x.refuses[to] {
		ack.Flags = wire.FlagRefused
	} else {
		s := x.stores[to]
		row, _ := s.Row(wire.Ref{Key: msg.Key})
		out := s.replica.Admit(row, msg.Row)
		s.Put(wire.Ref{Key: msg.Key}, out.Row, out.Fresh)
	}
	x.machines[from].Step(x.now, x.ids[to], []wire.Message{ack})
}

// wait lets time pass in steps of 20 ms.
func (x *world) wait(ms int64) {
	for end := x.now + ms; x.now < end; {
		x.now += 20
		for _, m := range x.machines {
			m.Tick(x.now)
		}
		x.settle()
	}
}

// value returns a row with one version by owner A, which overwrites A's current row.
func (x *world) value(key string) causal.Row {
	s := x.stores[a]
	row := s.rows[key]
	v := causal.Version{Dot: s.replica.Next(), Kind: causal.KindString, Payload: []byte(key)}
	row = row.Discard(row.Context()).Add(v)
	s.Put(wire.Ref{Key: []byte(key)}, row, []causal.Dot{v.Dot})
	return row
}

func hintItem(key string, row causal.Row) wire.Message {
	return wire.Message{Kind: wire.MsgHint, ID: 7, Key: []byte(key), Row: row}
}

// hint gives a node a hint and reports whether it took it.
func (x *world) hint(at int, msg wire.Message) bool {
	x.machines[at].Step(x.now, x.ids[a], []wire.Message{msg})
	out := slices.Clone(x.machines[at].Outs())
	x.machines[at].Reset()
	if len(out) != 1 || out[0].Msg.Kind != wire.MsgAck || out[0].Msg.ID != msg.ID || out[0].To != x.ids[a] {
		x.t.Fatalf("answer %+v", out)
	}
	return !out[0].Msg.Has(wire.FlagRefused)
}

func (x *world) sync() {
	for _, s := range x.stores[:d] {
		s.sync()
	}
}

func (x *world) holds(at int, key string, row causal.Row) bool {
	return x.stores[at].rows[key].Find(row.Versions[0].Dot) != nil
}
