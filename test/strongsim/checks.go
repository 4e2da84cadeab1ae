package strongsim

import (
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"

	"shoal/internal/causal"
	"shoal/internal/member"
	"shoal/internal/strong"
	"shoal/internal/types"
	"shoal/internal/wire"
	"shoal/ring"
)

// settleTime bounds, in ms, how long the cluster may take to reach a state once faults have ended.
const settleTime = 40_000

// database is what the simulator knows about a database.
type database struct {
	number      int
	generations map[uint64]*generation

	lostState   []*node // that have lost durable state, and may not be repaired yet
	stateLostAt int64
	atRisk      bool // a majority may be lost
	servedAt    int64
}

// generation is one Raft group of a database.
type generation struct {
	history
	digests   map[uint64]uint64 // of the rows, by applied index
	applied   uint64            // the highest index that any replica has applied
	committed map[uint64]uint64 // by term: the highest index that a replica has applied whose log ended in that term
	survivors []survivor
}

// survivor is a replica from which a later generation was recovered.
type survivor struct {
	strong.Status // before the recovery
	keys          keyspace
	digest        uint64
}

func (db *database) begin(id uint64, keys keyspace) {
	db.generations[id] = &generation{
		history: history{initial: keys}, digests: map[uint64]uint64{}, committed: map[uint64]uint64{},
	}
}

// observe reads a node's statuses, and checks that replicas with the same applied index have the same rows.
func (w *world) observe(n *node) {
	before := n.statuses
	n.statuses, n.observedAt = [ring.Databases]strong.Status{}, n.disk.written()
	for _, s := range n.member.Strong.Statuses() {
		n.statuses[s.DB] = s
	}
	for _, db := range w.databases {
		was, s := &before[db.number], &n.statuses[db.number]
		if s.Role != was.Role || s.Generation != was.Generation || s.Rows != was.Rows ||
			!slices.Equal(s.Voters, was.Voters) || len(s.Learners) != len(was.Learners) {
			w.log("node %d: %+v", n.id, *s)
			w.changes++
			if was.Role == strong.Leader && s.Role == strong.Leader && len(s.Voters) > len(was.Voters)+1 {
				w.coverage["joint changes"]++
			}
		}
		if s.Lost && !was.Lost && n.disk.hasCorruptRow() {
			w.noteStateLoss(n) // the row may have been corrupt for long
		}
		if s.Generation != 0 && db.generations[s.Generation] == nil {
			w.started(n, db, s)
		}
		if g := db.generations[s.Generation]; s.Lost && !was.Lost {
			g.applied = max(g.applied, min(s.Applied+1, s.LastIndex)) // it may have answered for the entry that failed
		}
		if s.Generation == 0 || s.Lost || s.Applied == was.Applied && s.Generation == was.Generation {
			continue
		}
		g, digest := db.generations[s.Generation], n.disk.digest(s.Rows)
		if n.disk.partitions[s.Rows].torn() {
			w.coverage["torn entries"]++
		} else if other, ok := g.digests[s.Applied]; ok {
			require(digest == other, "node %d has other rows than a replica had at index %d", n.id, s.Applied)
		} else {
			g.digests[s.Applied] = digest
		}
		g.applied = max(g.applied, s.Applied)
		g.committed[s.LastTerm] = max(g.committed[s.LastTerm], s.Applied)
	}
}

// started notes a generation that a node has started without being asked.
func (w *world) started(n *node, db *database, s *strong.Status) {
	keys := n.disk.keyspace(db.number, s.Rows)
	if n.disk.ring.Modes()[db.number].Generation == 0 {
		require(keys == keyspace{}, "node %d starts database %d with keys", n.id, db.number)
	} else {
		require(len(n.disk.ring.Members) == 1, "node %d recovers database %d by itself", n.id, db.number)
		require(!n.disk.inherits(db), "node %d recovers database %d by itself, from a copy", n.id, db.number)
		w.coverage["automatic recoveries"]++
	}
	db.begin(s.Generation, keys)
	n.recoveries[db.number] = recovery{w.now, n.disk.ring}
}

// inherits reports whether the disk's ring map names the generation with which it was restored as the only member.
func (d *disk) inherits(db *database) bool {
	return d.copied.Generations[db.number] == d.ring.Modes()[db.number].Generation
}

// checkProposal checks that a node proposes to replace a generation only on fresh grounds: it has started the recovery
// in this boot, a moment ago, and with all members in view. It proposes its own removal only once it has no replica.
func (w *world) checkProposal(n *node, next *ring.Map) {
	for _, db := range w.databases {
		require(next.Knows(n.id) || n.statuses[db.number].Generation == 0,
			"node %d leaves with a replica of database %d", n.id, db.number)
		was, proposed := n.disk.ring.Modes()[db.number].Generation, next.Modes()[db.number].Generation
		if was == 0 || was == proposed {
			continue
		}
		r := n.recoveries[db.number]
		fresh := r.ring != nil && w.now < r.at+15_000
		require(fresh, "node %d proposes an old recovery of database %d", n.id, db.number)
		for _, x := range next.Members {
			require(r.ring.Knows(x.ID), "node %d imposes a recovery of database %d on node %d", n.id, db.number, x.ID)
		}
	}
}

// recovered notes a generation that the operator has started.
func (w *world) recovered(n *node, db *database, from, s strong.Status, intact bool) {
	keys := n.disk.keyspace(db.number, s.Rows)
	db.begin(s.Generation, keys)
	w.coverage["recoveries"]++
	if g := db.generations[from.Generation]; g != nil && intact {
		g.survivors = append(g.survivors, survivor{from, keys, n.disk.digest(s.Rows)})
	}
	db.atRisk = db.atRisk || len(db.lostState) > 1 || !intact // it may never get a majority
}

// record adds a batch to the history of the generation that its node's ring map has named. If that has changed
// meanwhile, the operations may be in either, so their replies say nothing.
func (w *world) record(b *batch, epoch uint64) {
	db := b.client.db
	var ids []uint64
	for _, m := range w.maps[max(b.epoch, 1)-1 : epoch] {
		if id := m.Modes()[db.number].Generation; id != 0 && !slices.Contains(ids, id) {
			ids = append(ids, id)
		}
	}
	for i, op := range b.operations[:len(b.encoded)] {
		if op.merging {
			continue
		}
		require(!op.answered() || len(ids) > 0, "without a generation, %v", op)
		certain := op.answered() && len(ids) == 1
		if !certain && (!b.encoded[i].Code.Write() || !op.answered() && op.status != wire.Uncertain) {
			w.coverage["refused operations"]++
			continue
		}
		for _, id := range ids {
			g := db.generations[id]
			g.calls = append(g.calls, call{operation: op, uncertain: !certain})
		}
		w.coverage[map[bool]string{true: "answered operations", false: "uncertain operations"}[certain]]++
	}
}

// await runs the cluster until obstacle returns nil, and fails with the given text if that takes too long.
func (w *world) await(failure string, obstacle func() error) {
	var why error
	ok := w.runUntil(settleTime, 100, func() bool {
		why = obstacle()
		return why == nil
	})
	require(ok, "%s: %v", failure, why)
}

// settle waits until the ring and all groups are at rest.
func (w *world) settle() { w.await("the cluster does not settle", w.unsettled) }

func (w *world) unsettled() error {
	m := w.ring()
	for _, x := range m.Members {
		if n := w.node(x.ID); !n.healthy() || n.disk.ring.Epoch != m.Epoch || x.State != ring.Staying || n.proposing {
			return fmt.Errorf("node %d is not ready, or has not left: %+v", n.id, n.statuses[w.databases[0].number])
		}
	}
	if len(w.running()) > len(m.Members) {
		return errors.New("a node that has been removed still runs")
	}
	for _, db := range w.databases {
		if err := w.unsettledDatabase(db); err != nil || m.Moving() > 0 {
			return fmt.Errorf("database %d, with %d moving partitions: %w", db.number, m.Moving(), err)
		}
	}
	return nil
}

// healthy reports whether a node has no fault, and its member knows that.
func (n *node) healthy() bool {
	return n.awake() && !n.stopping && !n.disk.full && n.slowUntil <= n.w.now &&
		!n.member.Full() && !n.member.Disks.Stall.Stalled() && !n.member.Clock.Skewed()
}

func (w *world) unsettledDatabase(db *database) error {
	m := w.ring()
	owners := slices.Sorted(slices.Values(strong.Voters(m, db.number)))
	leader, lead := w.leader(db)
	if !lead.Serving || !lead.Settled || !slices.Equal(slices.Sorted(slices.Values(lead.Voters)), owners) {
		return fmt.Errorf("the owners are %d, and the leader has %+v", owners, lead)
	}
	for _, x := range m.Members {
		s, owns := w.node(x.ID).statuses[db.number], slices.Contains(owners, x.ID)
		if s.Leader != leader.id || owns && s.Applied != lead.LastIndex || !owns && s.Role != strong.NoRole {
			return fmt.Errorf("node %d has %+v, and the leader has %+v", x.ID, s, lead)
		}
	}
	return nil
}

// checkAtRest checks that nothing is left over.
func (w *world) checkAtRest() {
	w.await("the cluster does not come to rest", func() error {
		if err := w.unsettled(); err != nil {
			return err
		}
		return w.leftovers()
	})
	for _, n := range w.running() {
		w.coverage.addStats(n.member)
	}
}

func (w *world) leftovers() error {
	for _, n := range w.running() {
		replicas, logRows, entries := 0, 0, 0
		for _, db := range w.databases {
			s := n.statuses[db.number]
			if s.Generation == 0 {
				continue
			}
			if s.LogBytes > w.config.limits.Log+1000 {
				return fmt.Errorf("node %d has a log of %d bytes", n.id, s.LogBytes)
			}
			replicas, logRows, entries = replicas+1, logRows-len(n.disk.partitions[s.Rows].rows), entries+s.LogBytes/64
		}
		for _, p := range n.disk.partitions {
			logRows += len(p.rows)
		}
		if len(n.disk.partitions) != 2*replicas || logRows > replicas+entries || n.disk.readers > 0 ||
			n.member.Strong.Busy() {
			return fmt.Errorf("node %d has partitions %d, %d rows of logs, %d open snapshots, or is busy", n.id,
				n.disk.partitionNumbers(), logRows, n.disk.readers)
		}
	}
	return nil
}

func (w *world) checkHistories() {
	for _, db := range w.databases {
		for _, id := range slices.Sorted(maps.Keys(db.generations)) {
			g := db.generations[id]
			for _, s := range g.survivors {
				w.checkSurvivor(g, s)
			}
			err := g.check(id, w.skew)
			require(err == nil, "database %d, generation %d: %v", db.number, id, err)
		}
	}
}

// checkSurvivor checks that recovery has kept a prefix of the log. If the survivor's log ended in a committed entry, it
// must have the rows of that index. If it had all committed entries, it must have the keys at the end of the history.
func (w *world) checkSurvivor(g *generation, s survivor) {
	if digest, ok := g.digests[s.LastIndex]; ok && g.committed[s.LastTerm] >= s.LastIndex {
		require(s.digest == digest, "the recovered rows are not those of index %d", s.LastIndex)
		w.coverage["recovered prefixes checked"]++
	}
	if min(s.LastIndex, g.committed[s.LastTerm]) >= g.applied && !s.Lost && len(g.survivors) == 1 {
		op := w.newAudit()
		op.batch, op.began = op.id, moment{math.MaxInt64 / 2, w.moment().order} // all that can expire has expired
		for _, key := range s.keys.names() {
			s.keys.expire(key, op.began.time)
		}
		op.ended, op.reply = op.began, op.outcomes(s.keys)[0].reply
		g.calls = append(g.calls, call{operation: op})
		w.coverage["lossless recoveries checked"]++
	}
}

// readerOf returns a function that runs a command on stored rows, including those that have expired.
func readerOf(db int, rowOf func(key []byte) causal.Row) func(words ...string) []string {
	space := types.Space{Rules: &types.Rules{Level: ring.LatestLevel}}
	space.Begin(types.AnySlot, types.Snapshot{Now: 1})
	space.Row = func(key []byte) (causal.Row, bool) { return rowOf(key), true }
	return func(words ...string) []string {
		code, key, args := encodeCommand(db, words)
		return strings.Split(replyText(words, wire.Reply(space.Do(code, space.Enter(key), args))), " ")
	}
}

// keyspace converts the rows of a partition to the model's values.
func (d *disk) keyspace(db int, p ring.Partition) (keys keyspace) {
	read := readerOf(db, func(key []byte) causal.Row {
		if x := d.partitions[p].rows[string(key)]; x != nil {
			return x.row
		}
		return causal.Row{}
	})
	for _, key := range keyNames {
		v := &value{kind: read("type", key)[0], expires: max(0, number(read("pexpiretime", key)[0]))}
		switch v.kind {
		case "string":
			v.text = read("get", key)[0]
		case "list":
			v.push(read(readList(key)...))
		case "hash":
			v.setFields(read("hgetall", key))
			for i, x := range v.items {
				v.items[i].number = max(0, number(read("hpexpiretime", key, "fields", "1", x.name)[0]))
			}
		case "zset":
			for pair := range slices.Chunk(read(readSortedSet(key)...), 2) {
				v.addMembers([]string{pair[1], pair[0]})
			}
		case "stream":
			for words := read(readStream(key)...); len(words) >= 2; words = words[2:] {
				v.addEntry([]string{"*", words[0], words[1]})
			}
		}
		keys.put(key, v)
	}
	return keys
}

// coverage counts what runs have reached.
type coverage map[string]uint64

func (c coverage) addStats(m *member.Member) {
	s := &m.Strong.Stats
	c.add(coverage{
		"entries": s.Proposed, "elections": s.Elections, "forwarded requests": s.Forwarded, "relays": s.Relayed,
		"snapshots": s.SnapshotsReceived, "lost replicas": s.ReplicasLost, "expired keys": s.Expired,
		"expired fields": s.ExpiredFields, "long scripts": s.LongScripts, "combined operations": m.CombinedOperations(),
		"deferred entries": s.Deferred,
	})
}

func (c coverage) add(other coverage) {
	for name, n := range other {
		c[name] += n
	}
}
