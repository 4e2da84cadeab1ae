package resp

import (
	"bytes"
	"cmp"
	"errors"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"shoal/internal/causal"
	"shoal/internal/types"
	"shoal/internal/wire"
	"shoal/ring"
)

// cmdNow is the time of every command test. It is in the future: the deadlines of real connections derive from it.
var cmdNow = time.UnixMilli(4_000_000_000_000)

// rows is one replica that runs commands on its own.
type rows struct {
	list    map[string]causal.Row
	replica causal.Replica
	call    types.Call
	space   types.Space
	anySlot bool // the databases are strong
}

func newRows() rows {
	rules := &types.Rules{Siblings: 10, Signer: types.ContextSigner{OriginID: []byte("c"), Secret: []byte("s")}}
	return rows{
		list: map[string]causal.Row{}, replica: causal.Replica{ActorID: 0xabc}, call: types.Call{Rules: rules},
		space: types.Space{Rules: rules},
	}
}

// run runs an operation, whose bytes are not kept.
func (s *rows) run(now time.Time, op *wire.Op) wire.Result {
	c := &s.call
	c.Code, c.Key, c.Args = op.Code, op.Key, nil
	for _, arg := range op.Args {
		c.Args = append(c.Args, bytes.Clone(arg))
	}
	c.Snapshot = types.Snapshot{Row: s.list[string(op.Key)].ToLarge(100), Now: now.UnixMilli(), Clock: &s.replica.Clock,
		Last: causal.Dot{Actor: s.replica.ActorID, Seq: s.replica.Seq}}
	if op.Code.Spans() {
		return s.runTogether(op, c.Snapshot, c.Args)
	}
	c.Run()
	if len(c.Dots) > 0 {
		s.replica.Seq += uint64(len(c.Dots))
		s.replica.Mark(c.Dots)
		s.list[string(op.Key)] = c.After
	}
	return wire.Reply(c.Reply)
}

func (s *rows) runTogether(op *wire.Op, p types.Snapshot, args [][]byte) wire.Result {
	var keys [][]byte
	for {
		s.space.Begin(ring.SlotOf(op.Key), p)
		if s.anySlot {
			s.space.Begin(types.AnySlot, p)
		}
		for _, key := range keys {
			s.space.AddRow(key, s.list[string(key)])
		}
		s.space.Run(op.Code, op.Key, args)
		if len(s.space.Missing()) == 0 {
			break
		}
		keys = append(keys, s.space.Missing()...)
	}
	for _, c := range s.space.Changes() {
		s.replica.Seq += uint64(len(c.Dots))
		s.replica.Mark(c.Dots)
		s.list[string(c.Key)] = c.After
	}
	return wire.Reply(s.space.Reply)
}

func (s *rows) set(key, value string) {
	s.run(cmdNow, &wire.Op{Code: types.Named("set"), Key: []byte(key), Args: [][]byte{[]byte(value)}})
}

func (s *rows) count(now time.Time, counts func(key string) bool) (n int64) {
	for key, row := range s.list {
		if row.LiveCount(now.UnixMilli()) > 0 && counts(key) {
			n++
		}
	}
	return n
}

// cmdBackend is a node with everything in one replica. A key that has a result in fails returns that result.
type cmdBackend struct {
	stubBackend
	mu       sync.Mutex
	rows     rows
	fails    map[string]wire.Result
	seen     []wire.Op // every operation
	ready    string
	ring     *ring.Map
	self     ring.NodeID
	dead     map[ring.NodeID]bool
	info     map[string][]InfoField
	repaired []int
	now      func() time.Time
}

func newCmdBackend() *cmdBackend {
	first := ring.Member{ID: 1, Name: "a", Client: "10.0.0.1:6379", Peer: "10.0.0.1:16379", Weight: 1}
	return &cmdBackend{
		rows: newRows(), fails: map[string]wire.Result{}, dead: map[ring.NodeID]bool{},
		info: map[string][]InfoField{}, self: 1, now: func() time.Time { return cmdNow },
		ring: ring.NewMap(ring.ClusterID{1}, [32]byte{2}, 3, 4, first).AtLevel(ring.LatestLevel),
	}
}

func (b *cmdBackend) Exec(ops []wire.Op, out []wire.Result) {
	b.mu.Lock()
	defer b.mu.Unlock()
	for i := range ops {
		op := &ops[i]
		if op.Code == wire.OpLock || op.Code == wire.OpUnlock {
			out[i] = b.fails["lock"]
			out[i].Form, out[i].Int = types.Int, 1
			continue
		}
		b.seen = append(b.seen, wire.Op{Code: op.Code, Key: bytes.Clone(op.Key), ReadOne: op.ReadOne, Lock: op.Lock})
		if r, ok := b.fails[string(op.Key)]; ok {
			out[i] = r
			continue
		}
		out[i] = b.rows.run(b.now(), op)
	}
}

func (b *cmdBackend) Ready() string { return b.ready }

func (b *cmdBackend) DBSize(db int) (int64, wire.Result) {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.rows.count(b.now(), func(key string) bool { is, _ := ring.DatabaseOf([]byte(key)); return is == db }),
		b.fails["dbsize"]
}

func (b *cmdBackend) Flush(but []ring.Partition) wire.Result {
	b.mu.Lock()
	defer b.mu.Unlock()
	for key := range b.rows.list {
		if !slices.Contains(but, b.ring.PartitionOf([]byte(key))) {
			delete(b.rows.list, key)
		}
	}
	return b.fails["flush"]
}

func (b *cmdBackend) CountSlot(slot ring.Slot) (int64, wire.Result) {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.rows.count(b.now(), func(key string) bool { return ring.SlotOf([]byte(key)) == slot }), wire.Result{}
}

// List reports keys that begin with "unsure" with Key.Sure unset.
func (b *cmdBackend) List(from, to ring.Cursor, count int) (Page, wire.Result) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if r, ok := b.fails["list"]; ok {
		return Page{}, r
	}
	at := func(key string) ring.Cursor { return ring.CursorOf(ring.SlotOf([]byte(key)), []byte(key)) }
	keys := slices.SortedFunc(maps.Keys(b.rows.list), func(a, b string) int { return cmp.Compare(at(a), at(b)) })
	page := Page{Next: to}
	for _, key := range keys {
		row := b.rows.list[key]
		switch {
		case at(key) < from || at(key) >= to ||
			row.LiveCount(b.now().UnixMilli()) == 0 && !strings.HasPrefix(key, "unsure"):
		case len(page.Keys) == count:
			page.Next = at(key)
			return page, wire.Result{}
		default:
			page.Keys = append(page.Keys, Key{
				Name: []byte(key), Type: "string", Sure: !strings.HasPrefix(key, "unsure"),
			})
		}
	}
	return page, wire.Result{}
}

func (b *cmdBackend) Sample(int) (Page, wire.Result) { return b.List(0, ring.CursorEnd, 100) }

func (b *cmdBackend) Ring() *ring.Map          { return b.ring }
func (b *cmdBackend) Self() ring.NodeID        { return b.self }
func (b *cmdBackend) Live(id ring.NodeID) bool { return !b.dead[id] }
func (b *cmdBackend) Info(section string) []InfoField {
	return b.info[strings.ToLower(section)]
}

func (b *cmdBackend) RingCommand(words []string) (string, error) {
	if words[0] == "LEAVE" {
		return "", errors.New("no node of this cluster is called \"" + words[1] + "\"")
	}
	return strings.Join(words, " "), nil
}

func (b *cmdBackend) Repair(partition int) int {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.repaired = append(b.repaired, partition)
	return 2
}

func (b *cmdBackend) Links() []Link {
	return []Link{{Peer: 2, Dialled: true, Since: 1500, Waiting: 7, Held: 1000}, {Peer: 3, Since: 2500}}
}

func (b *cmdBackend) Divergence() []PeerDivergence {
	return []PeerDivergence{{Peer: 2, Partitions: 4, Differed: 1, AgeMs: 1500}, {Peer: 3, AgeMs: -1}}
}

func (b *cmdBackend) Digests() []PartitionDigest {
	return []PartitionDigest{{Partition: 0, Keys: 3, Hash: 0xabc}, {Partition: 3}}
}
