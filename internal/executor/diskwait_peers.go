package executor

import (
	"slices"

	"github.com/cespare/xxhash/v2"

	"shoal/engine"
	"shoal/internal/causal"
	"shoal/internal/shipping"
	"shoal/internal/transport/tcp"
	"shoal/internal/wire"
	"shoal/ring"
)

// A peer's message that waits for rows is overtaken by later ones. The protocol allows that, as it does when small
// frames pass a large one. But a write that overtakes its predecessor costs a repair, and can show part of a
// transaction. So the reads and writes of a key stay behind the same peer's waiting writes of that key.

// peerBacklog holds the waiting messages of one connection.
type peerBacklog struct {
	lastWrite map[uint64]*waitingMessage // by hash of the key
	closed    bool                       // the messages are dropped, like the frames that were still in transit
}

// peerFrame is a frame that the member has admitted.
type peerFrame struct {
	from  ring.NodeID
	boot  causal.Actor
	epoch uint64
	bytes []byte // valid during the transport's call, unless the frame is large

	unpacked bool // its blocks of copies were replaced with messages, each of which can wait by itself
}

// keptFrame is a frame with waiting messages, decoded into memory that is never reused.
type keptFrame struct {
	peerFrame
	backlog *peerBacklog
	msgs    []wire.Message
	waiting int
}

type waitingMessage struct {
	wait      *engine.Wait
	frame     *keptFrame
	index     int
	rounds    int
	writes    []uint64          // its entries in lastWrite
	behind    int               // writes that must run first
	followers []*waitingMessage // in order of arrival
}

const (
	// maxKeptBytes bounds the kept frames. Beyond it, messages run at once and read under the lock, which slows their
	// senders down.
	maxKeptBytes = 32 << 20
	messageBytes = 512 // memory of a decoded message, roughly
)

func (f *keptFrame) size() int { return len(f.bytes) + len(f.msgs)*messageBytes }

// setAside keeps the messages that must wait, and returns the others. It may overwrite msgs.
func (d *diskWaits) setAside(now int64, f peerFrame, msgs []wire.Message) []wire.Message {
	if d.bytes >= maxKeptBytes {
		return msgs
	}
	if f.unpacked = d.begin(now); f.unpacked {
		msgs = shipping.Unpack(msgs)
	} else if !hasSyncRequest(msgs) {
		return msgs
	}
	var kept *keptFrame
	backlog, ready := d.peers[f.from], 0
	for i := range msgs {
		msg := &msgs[i]
		d.prefetchRanges(d.spare, msg)
		d.prefetchRows(d.spare, msg)
		if before := d.writesBefore(backlog, msg); d.spare.Pending() || len(before) > 0 {
			if kept == nil {
				kept = d.keep(f)
				backlog = kept.backlog
			}
			d.hold(&waitingMessage{wait: d.newWait(), frame: kept, index: i}, before)
			continue
		}
		if ready < i {
			msgs[ready] = *msg
		}
		ready++
	}
	return msgs[:ready]
}

func hasSyncRequest(msgs []wire.Message) bool {
	for i := range msgs {
		if msgs[i].Kind == wire.MsgSync {
			return true
		}
	}
	return false
}

// keep copies a frame. Pointing into the tick's frameBuffer instead would pin the frames around it too.
func (d *diskWaits) keep(f peerFrame) *keptFrame {
	if len(f.bytes) <= tcp.FragmentSize {
		f.bytes = slices.Clone(f.bytes)
	}
	if d.peers[f.from] == nil {
		d.peers[f.from] = &peerBacklog{lastWrite: map[uint64]*waitingMessage{}}
	}
	kept := &keptFrame{peerFrame: f, backlog: d.peers[f.from]}
	_, kept.msgs, _ = wire.DecodeFrame(f.bytes) // it has been decoded before
	if f.unpacked {
		kept.msgs = shipping.Unpack(kept.msgs)
	}
	d.bytes += kept.size()
	return kept
}

// hold makes a message wait for its rows and for some earlier writes.
func (d *diskWaits) hold(m *waitingMessage, before []*waitingMessage) {
	m.frame.waiting++
	m.behind, m.wait.Done = len(before), func() { d.proceed(m) }
	for _, earlier := range before {
		earlier.followers = append(earlier.followers, m)
	}
	if msg := &m.frame.msgs[m.index]; isWrite(msg.Kind) {
		d.eachRow(msg, func(ref wire.Ref, _ *causal.Row) {
			key := xxhash.Sum64(ref.Key)
			m.writes, m.frame.backlog.lastWrite[key] = append(m.writes, key), m
		})
	}
}

// proceed runs a message, and then its followers, unless it still waits for something.
func (d *diskWaits) proceed(m *waitingMessage) {
	if m.behind > 0 || m.wait.Pending() {
		return
	}
	f := m.frame
	if msg := f.msgs[m.index : m.index+1]; !f.backlog.closed && !d.member.Fenced(f.from, f.boot) {
		m.rounds++
		if m.rounds < maxLoadRounds && !m.wait.Failed() {
			d.begin(d.now)
			d.prefetchRows(m.wait, &msg[0])
			if m.wait.Pending() {
				return
			}
		}
		if d.member.Admit(d.now, f.from, f.epoch, msg) {
			d.member.Step(d.now, f.from, msg)
		}
	}
	for _, key := range m.writes {
		if f.backlog.lastWrite[key] == m {
			delete(f.backlog.lastWrite, key)
		}
	}
	f.waiting--
	if f.waiting == 0 {
		d.bytes -= f.size()
	}
	for _, next := range m.followers {
		next.behind--
		d.proceed(next)
	}
}

// disconnected drops a peer's waiting messages. Their replies could be mistaken on the next connection.
func (d *diskWaits) disconnected(peer ring.NodeID) {
	if b := d.peers[peer]; b != nil {
		b.closed = true
		delete(d.peers, peer)
	}
}

func isWrite(k wire.Kind) bool {
	return k == wire.MsgWrite || k == wire.MsgWriteAll || k == wire.MsgWritten
}

func isRead(k wire.Kind) bool { return k == wire.MsgRead || k == wire.MsgReadAll || k == wire.MsgLacks }

// writesBefore returns the waiting writes that a message must not overtake, some perhaps more than once.
func (d *diskWaits) writesBefore(b *peerBacklog, msg *wire.Message) (before []*waitingMessage) {
	if b == nil || len(b.lastWrite) == 0 || !isWrite(msg.Kind) && !isRead(msg.Kind) {
		return nil
	}
	d.eachRow(msg, func(ref wire.Ref, _ *causal.Row) {
		if earlier := b.lastWrite[xxhash.Sum64(ref.Key)]; earlier != nil {
			before = append(before, earlier)
		}
	})
	return before
}

// prefetchRows requests the rows that a message names.
func (d *diskWaits) prefetchRows(w *engine.Wait, msg *wire.Message) {
	if msg.Kind == wire.MsgOp {
		d.prefetchOp(w, msg.Op)
		return
	}
	d.eachRow(msg, func(ref wire.Ref, in *causal.Row) {
		d.loader.Prefetch(w, ref)
		if in != nil {
			d.rehearseMerge(w, ref, in)
		}
	})
}

// eachRow calls fn with the local rows that a message other than MsgOp reads or writes, and with what it brings
// for each, if anything.
func (d *diskWaits) eachRow(msg *wire.Message, fn func(ref wire.Ref, in *causal.Row)) {
	switch msg.Kind {
	case wire.MsgWrite:
		fn(msg.Ref(), &msg.Row)
	case wire.MsgRead, wire.MsgLacks, wire.MsgUsed:
		fn(msg.Ref(), nil)
	case wire.MsgWritten:
		if ref, ok := d.member.Coord.AwaitedRow(msg.ID); ok {
			fn(ref, &msg.Row)
		}
	case wire.MsgReadAll:
		for i := range msg.Rows {
			fn(msg.Ref().WithKey(msg.Rows[i].Key), nil)
		}
	case wire.MsgWriteAll, wire.MsgSynced, wire.MsgFetched, wire.MsgFullSynced:
		for i := range msg.Rows {
			fn(msg.Rows[i].In(msg.Partition), &msg.Rows[i].Row)
		}
	case wire.MsgFetch:
		for i := range msg.Compare.Digests {
			fn(msg.Compare.Digests[i].In(msg.Partition), nil)
		}
	}
}

// prefetchRanges requests the range of rows or log entries that a message asks for.
func (d *diskWaits) prefetchRanges(w *engine.Wait, msg *wire.Message) {
	switch msg.Kind {
	case wire.MsgList:
		prefetchPage(d.loader, w, msg.Partition, ring.Cursor(msg.Digest), int(min(msg.Compare.At, ListRows)), msg.Flags)
	case wire.MsgFullSync:
		d.loader.PrefetchRange(w, msg.Partition, msg.Digest == 0, msg.Ref(), d.fullSync.MaxRows, d.fullSync.MaxBytes)
	case wire.MsgSync:
		d.loader.PrefetchLog(w, msg.Partition, msg.Clock, d.syncEntries)
	}
}
