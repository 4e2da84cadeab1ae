package member

import (
	"fmt"
	"slices"

	"shoal/internal/causal"
	"shoal/internal/wire"
)

// encodedFrame is a frame that a job has encoded, and that the next Transmit emits.
type encodedFrame struct {
	to           address
	frame        []byte         // nil: the job is not done, and the announcement is a reminder
	announcement []wire.Message // precedes it, if it is an awaited answer
}

// withoutHeavy leaves the messages with large rows to jobs that flatten and encode them, and returns the others. Such a
// message is overtaken by later ones, as any large frame is. If it is an awaited answer, its announcement takes its
// place.
func (f *Frames) withoutHeavy(to address, items []wire.Message) []wire.Message {
	first := 0
	for first < len(items) && !items[first].HasLargeRow() {
		first++
	}
	if first == len(items) {
		return items
	}
	rest := slices.Clone(items[:first])
	for _, msg := range items[first:] {
		switch {
		case !msg.HasLargeRow():
			rest = append(rest, msg)
		case f.jobs.Full():
			if causal.Try(msg.Flatten) == nil {
				rest = append(rest, msg)
			}
		default:
			if announcement, ok := msg.Announcement(msg.RowSize()); ok {
				rest = append(rest, announcement)
			}
			if name := repeatable(&msg); name == "" || !f.jobs.Has(to.node, name) {
				f.encodeLater(to, name, msg.Kept())
			}
		}
	}
	return rest
}

// repeatable names a message that answers a request which the peer repeats while it waits, and returns "" for any
// other. One answer is enough.
func repeatable(msg *wire.Message) string {
	switch {
	case msg.Kind == wire.MsgSynced:
		return fmt.Sprint("sync ", msg.ID)
	case msg.Kind == wire.MsgWrite && msg.ID == 0: // may answer MsgLacks; a sync brings a write that is left out
		return fmt.Sprintf("row %d %s", msg.Slot, msg.Key)
	}
	return ""
}

// flatRows lets the jobs of one tick flatten a row once for all its receivers. It needs no lock, because jobs run one
// at a time.
type flatRows map[rowIdentity]causal.Row

type rowIdentity struct {
	elements *causal.Elements
	digest   uint64
}

func (rows flatRows) of(row causal.Row) causal.Row {
	if !row.Large() {
		return row
	}
	id := rowIdentity{row.Elements, row.Digest()}
	if _, ok := rows[id]; !ok {
		rows[id] = row.Flat()
	}
	return rows[id]
}

func (f *Frames) encodeLater(to address, name string, msg wire.Message) {
	if f.flattened == nil {
		f.flattened = flatRows{}
	}
	out, room, flattened := encodedFrame{to: to}, f.cfg.Headroom, f.flattened
	job := wire.Job{
		Peer: to.node, Name: name,
		Run: func() {
			for row := range msg.EachRow {
				*row = flattened.of(*row)
			}
			out.frame = msg.Frame(room)
			if announcement, ok := msg.Announcement(len(out.frame)); ok {
				out.announcement = []wire.Message{announcement}
			}
		},
		Done: func(now int64, err error) bool {
			if err == nil { // otherwise the message is lost, and the store reports the row as unreadable from now on
				f.encoded = append(f.encoded, out)
				if msg.Kind == wire.MsgWrite || msg.Kind == wire.MsgWriteAll { // its transfer begins only now
					f.prolong(now, to.node, wire.AnnounceLarge(wire.MsgAck, msg.ID, len(out.frame)))
				}
			}
			return false
		},
	}
	f.jobs.Add(f.reminders.during(job, f.reminder(to, &msg)))
}

// reminder keeps the receiver waiting for an answer, or this node's coordinator for the acknowledgement of a copy.
func (f *Frames) reminder(to address, msg *wire.Message) func(now int64) {
	delay, awaited := msg.Delay(msg.RowSize())
	switch {
	case !awaited:
		return nil
	case delay.AwaitsAck():
		return func(now int64) { f.prolong(now, to.node, delay) }
	}
	return func(int64) {
		f.encoded = append(f.encoded, encodedFrame{to: to, announcement: []wire.Message{delay}})
	}
}

// emitEncoded emits the frames that jobs have finished in this tick.
func (f *Frames) emitEncoded(h wire.Header) {
	for _, e := range f.encoded {
		f.emit(h, e.to, f.of(e.to).take(), e.announcement)
		if e.frame != nil {
			h.Stamp(e.frame, f.cfg.Headroom)
			f.cfg.Emit(e.to.node, e.to.span, e.frame)
		}
	}
	f.encoded, f.flattened = nil, nil
}
