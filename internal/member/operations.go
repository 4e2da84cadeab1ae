package member

import (
	"shoal/coord"
	"shoal/internal/runner"
	"shoal/internal/wire"
	"shoal/ring"
)

// A driver ends each tick in this order:
//
//  1. StartCombined and Flush
//  2. It stores the tick.
//  3. It acts on Effects, passing each result through Split, and calls Transmit, Jobs.Start and BeginSync.
//  4. Reset

// MaxTokenIndex bounds the low 32 bits of a driver's tokens. The member uses the two bits above for its own batches.
const MaxTokenIndex = partToken - 1

// partToken is set in the tokens of batchParts.
const partToken = coord.CombinedToken >> 1

// operations holds the batches that the member has made of its driver's batches.
type operations struct {
	combiner coord.Combiner
	parts    map[uint64]*batchPart // by token
	lastPart uint64
}

// batchPart is the operations of one mode, from a batch that has both.
type batchPart struct {
	whole   uint64 // the token of that batch
	indexes []int  // in that batch
	left    int    // operations without a result
}

// Exec starts a batch of operations, each in the mode of its database. Their memory must not change until all have
// their result in Effects.
func (m *Member) Exec(now int64, token uint64, ops []wire.Op) {
	switch strong := m.countStrong(ops); strong {
	case 0:
		m.Coord.Exec(now, token, ops)
	case len(ops):
		m.Strong.Exec(now, token, ops)
	default:
		m.execPart(now, token, ops, false)
		m.execPart(now, token, ops, true)
	}
}

// Combine is Exec for a batch that may wait until StartCombined, to be combined with those of other clients.
func (m *Member) Combine(now int64, token uint64, ops []wire.Op) {
	if m.countStrong(ops) > 0 || !m.ops.combiner.Add(token, ops) {
		m.Exec(now, token, ops)
	}
}

// Combining reports whether StartCombined has anything to start.
func (m *Member) Combining() bool { return m.ops.combiner.Open() }

// StartCombined starts the operations that Combine has kept.
func (m *Member) StartCombined(now int64) {
	token, ops := m.ops.combiner.Batch()
	if len(ops) == 0 {
		return
	}
	if m.cfg.Combined != nil {
		m.cfg.Combined(now, token, ops)
	}
	m.Coord.Exec(now, token, ops)
}

// CombinedOperations counts the operations that have become part of another.
func (m *Member) CombinedOperations() uint64 { return m.ops.combiner.Saved }

func (m *Member) countStrong(ops []wire.Op) (n int) {
	databases := m.Map().RaftDatabases()
	for i := 0; databases != 0 && i < len(ops); i++ {
		if forLeader(databases, &ops[i]) {
			n++
		}
	}
	return n
}

// forLeader reports whether an operation belongs to one of the strong databases.
func forLeader(databases ring.DatabaseSet, op *wire.Op) bool {
	db, ok := op.Database()
	return ok && databases.Has(db) && op.Side != wire.MergingSide
}

// execPart starts the operations of a batch that are strong, or those that are not.
func (m *Member) execPart(now int64, whole uint64, all []wire.Op, strong bool) {
	part, databases := &batchPart{whole: whole}, m.Map().RaftDatabases()
	var ops []wire.Op
	for i := range all {
		if forLeader(databases, &all[i]) == strong {
			ops = append(ops, all[i])
			part.indexes = append(part.indexes, i)
		}
	}
	part.left = len(ops)
	m.ops.lastPart++
	token := m.ops.lastPart<<32 | partToken
	m.ops.parts[token] = part
	m.Exec(now, token, ops)
}

// Flush does the work that the tick has made possible.
func (m *Member) Flush(now int64) {
	if m.Strong != nil {
		m.Strong.Flush(now)
	}
}

// Effects returns what the operations of both modes have produced since the last Reset.
func (m *Member) Effects() *runner.Effects {
	all := &m.Coord.Effects().Effects
	if m.Strong != nil {
		all.Take(m.Strong.Effects())
	}
	return all
}

// Split calls put for each of the driver's operations that a result in Effects stands for. It must be called once for
// each result.
func (m *Member) Split(d *runner.Done, put func(token uint64, index int, r wire.Result)) {
	switch {
	case d.Token&coord.CombinedToken != 0:
		m.ops.combiner.Split(d, put)
	case d.Token&partToken != 0:
		part := m.ops.parts[d.Token]
		part.left--
		if part.left == 0 {
			delete(m.ops.parts, d.Token)
		}
		put(part.whole, part.indexes[d.Index], d.Result)
	default:
		put(d.Token, d.Index, d.Result)
	}
}

// Writer is the client, by Op.ClientID, whose write is being stored, or 0 if it is unknown. The store may call it
// during Put.
func (m *Member) Writer() int64 {
	if id := m.Coord.Eval.Writer(); id != 0 || m.Strong == nil {
		return id
	}
	return m.Strong.Writer()
}

// WakeAt returns when the driver must run a tick, even if nothing else happens; 0: it need not. Flush sets it.
func (m *Member) WakeAt() int64 {
	if m.Strong == nil {
		return 0
	}
	return m.Strong.WakeAt()
}

// BeginSync reports whether the driver must now start an fsync of the store, and call Synced when that has ended.
func (m *Member) BeginSync() bool { return m.Strong != nil && m.Strong.BeginSync() }

// Synced reports that the fsync has ended.
func (m *Member) Synced(now int64) { m.Strong.Synced(now) }

// HandOver leaves long-running scripts to other nodes from now on. It reports whether a member that has resigned has
// nothing left to hand over or to answer.
func (m *Member) HandOver() (done bool) {
	return m.Coord.Long.Stop() == 0 && m.Coord.Election.HandedOver() && (m.Strong == nil || m.Strong.HandedOver())
}
