package member

import (
	"slices"

	"shoal/handoff"
	"shoal/internal/causal"
	"shoal/internal/wire"
	"shoal/ring"
)

// Arrivals does the slow part of receiving a heavy collection in a job: it decodes the message, and prepares the merge
// of each such row into the local one (causal.Prepared). The state machines then get the message in one tick, as if it
// had arrived late, and apply their usual rules. Nothing is stored before that, so a crash changes no row.
type Arrivals struct {
	heavy     causal.HeavyFrom
	jobs      *wire.Jobs
	reminders *reminders
	store     Store
	watch     *watchedRows
	prewrite  func(wire.Ref, causal.Row) // see coord.Config
	reply     func(to ring.NodeID, msg wire.Message)
	// subject returns the key of the operation that a reply is for.
	subject func(id uint64) (wire.Ref, bool)
}

// Heavy reports whether a frame is for Receive, and returns its header if so.
func (x *Arrivals) Heavy(frame []byte) (wire.Header, bool) {
	if x.jobs.Full() {
		return wire.Header{}, false
	}
	return wire.HeavyFrame(frame, x.heavy)
}

// Receive takes over a heavy frame. deliver is called in later ticks, unless the peer disconnects, and must treat the
// messages like those of any frame, or report the error.
func (x *Arrivals) Receive(from ring.NodeID, frame []byte, deliver func(now int64, msgs []wire.Message, err error)) {
	var msgs []wire.Message
	var err error
	flat := map[*causal.Elements]causal.Row{}
	outline := wire.Outline(frame)
	reminder := x.reminder(from, &outline, len(frame), func(now int64, delay wire.Message) {
		deliver(now, []wire.Message{delay}, nil)
	})
	job := wire.Job{
		Peer: from,
		Run: func() {
			if _, msgs, err = wire.DecodeFrame(frame); err == nil && !isHint(&msgs[0]) { // hints are stored flat
				x.enlarge(&msgs[0], flat)
			}
		},
		Done: func(now int64, _ error) bool {
			if err != nil || !msgs[0].HasLargeRow() || msgs[0].Kind == wire.MsgFetched { // the Comparer has its own job
				deliver(now, msgs, err)
				return false
			}
			msg := &msgs[0]
			if announcement, ok := msg.Announcement(len(frame)); ok {
				deliver(now, []wire.Message{announcement}, nil)
			} else if msg.ID != 0 {
				x.reply(from, wire.AnnounceLarge(wire.MsgAck, msg.ID, len(frame)))
			}
			x.prepareJob(from, msg, flat, reminder, func(now int64) { deliver(now, msgs, nil) })
			return false
		},
	}
	x.jobs.Add(x.reminders.during(job, reminder))
}

// reminder keeps the sender of a copy waiting for its acknowledgement. For an answer it calls local instead, which may
// be nil.
func (x *Arrivals) reminder(
	from ring.NodeID, msg *wire.Message, bytes int, local func(now int64, delay wire.Message),
) func(now int64) {
	delay, awaited := msg.Delay(bytes)
	switch {
	case awaited && delay.AwaitsAck():
		return func(int64) { x.reply(from, delay) }
	case awaited && local != nil:
		return func(now int64) { local(now, delay) }
	}
	return nil
}

func isHint(msg *wire.Message) bool { return msg.Kind == wire.MsgHint || msg.Kind == wire.MsgHintAll }

// enlarge converts a message's heavy collections to the large form, and notes their flat forms.
func (x *Arrivals) enlarge(msg *wire.Message, flat map[*causal.Elements]causal.Row) {
	for row := range msg.EachRow {
		if !x.heavy.MayBeHeavy(*row) {
			continue
		}
		if large := row.ToLarge(1); large.Large() {
			flat[large.Elements], *row = *row, large
		}
	}
}

// prepare is prepareJob for a message that has waited in the causal buffer.
func (x *Arrivals) prepare(
	from ring.NodeID, msg *wire.Message, flat map[*causal.Elements]causal.Row, deliver func(now int64),
) {
	x.prepareJob(from, msg, flat, x.reminder(from, msg, msg.RowSize(), nil), deliver)
}

// prepareJob queues the job that prepares the merges of a message's large rows, and then calls deliver.
func (x *Arrivals) prepareJob(
	from ring.NodeID, msg *wire.Message, flat map[*causal.Elements]causal.Row, reminder func(now int64),
	deliver func(now int64),
) {
	base := msg.Ref()
	if k := msg.Kind; k == wire.MsgRow || k == wire.MsgRowAll || k == wire.MsgWritten {
		var awaited bool
		if base, awaited = x.subject(msg.ID); !awaited {
			return
		}
	}
	a := &arrival{
		store: x.store, watch: x.watch, from: from, partition: base.Partition, strip: handoff.StripFor(msg),
		prewrite: x.prewrite, deliver: deliver,
	}
	add := func(ref wire.Ref, in causal.Row) {
		ref.Key = slices.Clone(ref.Key)
		if in.Large() {
			a.merges = append(a.merges, &merge{ref: ref, in: in, flat: flat[in.Elements]})
		}
	}
	add(base, msg.Row)
	for i := range msg.Rows {
		add(msg.Rows[i].In(base.Partition), msg.Rows[i].Row)
	}
	x.jobs.Add(x.reminders.during(wire.Job{Peer: from, Begin: a.begin, Run: a.run, Done: a.done}, reminder))
}

// forget drops what concerns a peer that disconnected.
func (x *Arrivals) forget(peer ring.NodeID) {
	if x.watch.from == peer {
		*x.watch = watchedRows{}
	}
}
