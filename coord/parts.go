package coord

import (
	"math"
	"slices"

	"shoal/internal/causal"
	"shoal/internal/wire"
	"shoal/ring"
)

// What was written together is held together. The copies of a transaction come in one item; but whoever reads one of
// its keys is told that key's row alone, and shows it to others (see confirm). A transaction that only its coordinator
// holds, since the others voted against it or could not be reached, would so be torn: one key as it left it, and the
// others as they were.
//
// So the rows of a transaction name each other's dots in their vectors, and so does all that is written over one of
// them later. An owner to which one row is told in a read, and that has not processed what the row's vector names, puts
// that off until it has pulled from who told it (package antientropy): a pull brings all that the other has. What it
// lacked may also come by itself, sooner: each copy of a write travels on its own, and a large value is long on its
// way.

// Parts are the items that were put off.
type Parts struct {
	// Fetch asks for all that a peer has of a partition and this node lacks, and reports whether that is worth waiting
	// for. When the answer was taken in, Machine.Fetched is to be called. nil: nothing is put off.
	Fetch func(now int64, p ring.Partition, peer ring.NodeID) bool

	m     *Machine
	list  []part
	bytes int
	large map[ring.NodeID]largePull // the last of each peer
}

type part struct {
	from      ring.NodeID
	partition ring.Partition
	came      int64
	reader    uint64     // the operation of this node that it answers, 0: none
	lacks     causal.Dot // some of what it follows, which is not here
	again     bool       // that was fetched once
	brief     bool       // it has a reference: however much there is to pull, all of a collection would take longer
	heavy     bool       // ... and is not asked for while the pull goes on, also if its operation fails by that
	bare      bool       // it has nothing but references
	copy      uint64     // the peer's write that waits for its acknowledgement, 0: none
	longer    int64      // ms that it waits beyond a deadline: see delay
	delays    int        // times that it was told to
	frame     []byte     // it alone
}

// partsMost bounds what is put off, bytes. What is more is taken as it comes.
const partsMost = 16 << 20

func (x *Parts) add(p part) {
	x.list = append(x.list, p)
	x.bytes += len(p.frame)
}

func (x *Parts) drop(which func(*part) bool) {
	if len(x.list) == 0 {
		return
	}
	x.list = slices.DeleteFunc(x.list, func(p part) bool {
		gone := which(&p)
		if gone {
			x.bytes -= len(p.frame)
		}
		return gone
	})
}

// tick takes what need not wait any longer. Unless Strict, no read is to fail since a pull is slow.
func (x *Parts) tick(now int64) {
	cfg := &x.m.cfg
	x.takeWhatFollows(now)
	never := func(*part) bool { return false }
	x.take(now, func(p *part) bool { return p.bare && !p.heavy && now-p.came >= cfg.pullsFor() }, never)
	if cfg.Strict {
		x.handOver(now)
		x.drop(func(p *part) bool { return now-p.came >= cfg.Timeout+cfg.Travel.Time(len(p.frame))+p.longer })
		return
	}
	x.take(now, func(p *part) bool { return now-p.came >= cfg.Timeout/2 }, func(p *part) bool { return p.heavy })
	x.drop(func(p *part) bool { return now-p.came >= 2*cfg.Timeout })
}

// largePull is the answer to a pull that a peer has announced.
type largePull struct {
	bytes int
	until int64 // ms: it should have come by then
}

// delaysMost bounds how often a copy waits longer: it fetches twice, and a pull may be under way before.
const delaysMost = 3

// coming takes in that a peer's answer to a pull is large.
func (x *Parts) coming(now int64, from ring.NodeID, bytes int) {
	x.large[from] = largePull{bytes, now + x.m.cfg.Travel.Time(bytes)}
	for i := range x.list {
		if x.list[i].from == from {
			x.delay(now, &x.list[i])
		}
	}
}

// delay lets a copy wait for a large pull that is on its way, where it must: with Strict. Its coordinator is told, as
// of any answer that takes longer.
func (x *Parts) delay(now int64, p *part) {
	if pull := x.large[p.from]; x.m.cfg.Strict && p.copy != 0 && now < pull.until && p.delays < delaysMost {
		p.delays++
		p.longer = max(p.longer, pull.until-p.came)
		x.m.out.announce(p.from, wire.ItemAck, p.copy, pull.bytes)
	}
}

// handOver lets a client's read that has waited half of its time be done by the owner whose answer was put off. That
// owner has all that its row follows, and the pull may have large values to bring.
func (x *Parts) handOver(now int64) {
	m := x.m
	for i := range x.list {
		late := &x.list[i]
		if late.reader == 0 || now-late.came < m.cfg.Timeout/2 {
			continue
		}
		if p := m.waiting.find(late.reader); p != nil && p.phase == phaseRead && p.mayGoTo(late.from) {
			m.handOver(now, p, late.from)
		}
		late.reader = 0
	}
}

// putOff keeps an item for later if its rows follow what this node lacks, and reports whether it did.
func (x *Parts) putOff(now int64, from ring.NodeID, it *wire.Item) bool {
	m := x.m
	p := it.Partition
	switch it.Kind {
	case wire.ItemRow, wire.ItemRowAll:
		reader := m.waiting.find(it.ID)
		if reader == nil || it.Has(wire.FlagSame|wire.FlagRefused) {
			return false
		}
		p = reader.op.Partition
	case wire.ItemWrite, wire.ItemWriteAll:
		if !it.Has(wire.FlagPart) && !x.mayFollow(p, it) {
			return false
		}
	case wire.ItemWritten:
		writer := m.waiting.find(it.ID)
		if writer == nil || !x.mayFollow(writer.op.Partition, it) {
			return false
		}
		p = writer.op.Partition
	default:
		return false
	}
	rep := m.replicaOf(p)
	if rep == nil || x.Fetch == nil || m.store.Full() {
		return false
	}
	lacks, some := x.missing(rep, p, it)
	if !some {
		return false
	}
	brief := refers(it)
	if x.bytes+it.RowSize() > partsMost || !x.Fetch(now, p, from) && !brief {
		return false
	}
	m.owner.refused.note(p, it) // what is written over one of its rows must not overtake it
	late := part{from: from, partition: p, came: now, lacks: lacks, brief: brief}
	late.bare, late.heavy = bare(it), brief && it.Has(wire.FlagHeavy)
	switch it.Kind {
	case wire.ItemRow, wire.ItemRowAll:
		if it.Kind == wire.ItemRow {
			late.reader = it.ID
		}
		reader := m.waiting.find(it.ID)
		if at := position(reader.owners, from); at >= 0 {
			reader.ahead.add(at)
		}
	case wire.ItemWrite, wire.ItemWriteAll:
		late.copy = it.ID
	}
	keep := func(frame []byte) { late.frame = slices.Clone(frame) } // the last: one that announces it may go before
	wire.AppendFrames(nil, wire.Header{}, wire.Encoded{}, []wire.Item{*it}, math.MaxInt, 0, keep)
	x.delay(now, &late)
	x.add(late)
	return true
}

// mayFollow reports whether the copy of a write, before which this node was not asked, may have been made of one row of
// a transaction that is not here: this node has refused that, or was away and answers reads alone.
func (x *Parts) mayFollow(p ring.Partition, it *wire.Item) bool {
	m := x.m
	if len(m.owner.refused) > 0 && m.owner.refused.precede(m.replicaOf(p), p, it) {
		return true
	}
	return m.cfg.R == 1 && m.View.current != nil && !m.View.current(p)
}

// missing is a dot that the rows of an item follow and a replica has not processed, but for what they bring.
func (x *Parts) missing(rep *causal.Replica, p ring.Partition, it *wire.Item) (d causal.Dot, some bool) {
	if bare(it) { // nothing of it is stored, so it tears nothing
		return x.unreferred(rep, p, it)
	}
	if len(it.Rows) == 0 {
		return rep.Missing(it.Row)
	}
	rows := make([]causal.Row, len(it.Rows))
	for i := range rows {
		rows[i] = it.Rows[i].Row
	}
	return rep.Missing(rows...)
}

// Fetched says that an answer to a Fetch was taken in, and takes what had waited for it. What still lacks something was
// perhaps told after the answer was made, and waits once more; then nobody has that.
func (m *Machine) Fetched(now int64, p ring.Partition, peer ring.NodeID) {
	m.Parts.take(now, func(x *part) bool { return x.from == peer && x.partition == p }, func(x *part) bool {
		if x.again && !x.brief {
			return false
		}
		if !m.Parts.Fetch(now, p, peer) { // much is to come
			return x.brief
		}
		first := !x.again
		x.again = true
		return first
	})
	m.View.at(now)
	m.owner.releasePulled()
}

// takeWhatFollows takes what lacks nothing any more, whoever has brought that.
func (x *Parts) takeWhatFollows(now int64) {
	x.take(now, func(p *part) bool {
		rep := x.m.replicaOf(p.partition)
		return rep != nil && rep.Clock.Contains(p.lacks)
	}, func(*part) bool { return true })
}

// take takes items that were put off. One that still lacks something stays if it is to wait.
func (x *Parts) take(now int64, which, waits func(*part) bool) {
	var ready []part
	x.drop(func(p *part) bool {
		mine := which(p)
		if mine {
			ready = append(ready, *p)
		}
		return mine
	})
	for _, p := range ready {
		x.m.View.at(now)
		_, items, err := wire.DecodeFrame(p.frame)
		if err != nil || len(items) != 1 {
			continue // it was just encoded
		}
		if rep := x.m.replicaOf(p.partition); rep != nil {
			if p.heavy {
				_, p.heavy = x.unreferred(rep, p.partition, &items[0])
			}
			if d, some := x.missing(rep, p.partition, &items[0]); some && waits(&p) {
				p.lacks = d
				x.add(p)
				continue
			}
		}
		x.m.take(now, p.from, &items[0])
	}
}
