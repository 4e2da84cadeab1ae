package sim

import (
	"bytes"
	"slices"

	"shoal/internal/causal"
	"shoal/internal/wire"
)

// lender holds the memory that a real node reuses after each tick: the lists of the rows that its store has returned
// (engine's Recycle), and the frames of its peers (node's memory). With Config.reuses it is overwritten after each
// tick, which must not change the history.
type lender struct {
	rows    []causal.Row
	frames  [][]byte
	decoder wire.Decoder
	lasting bool // a result that is handed to a client points into the frames
}

// row returns a row whose lists are valid for this tick.
func (l *lender) row(row causal.Row) causal.Row {
	row.Versions, row.Vector = slices.Clone(row.Versions), slices.Clone(row.Vector)
	l.rows = append(l.rows, row)
	return row
}

// decode returns the items of a frame, which are valid for this tick.
func (l *lender) decode(frame []byte) (wire.Header, []wire.Message, error) {
	frame = bytes.Clone(frame)
	l.frames = append(l.frames, frame)
	h, msgs, err := l.decoder.Decode(frame)
	for i := range msgs {
		l.lasting = l.lasting || msgs[i].Result != nil && msgs[i].Result.Value != nil
	}
	return h, msgs, err
}

// release ends the tick; retained is coord.Machine.Retains.
func (l *lender) release(retained bool) {
	for _, row := range l.rows {
		clear(row.Versions)
		clear(row.Vector)
	}
	if retained {
		l.decoder.Detach()
	} else if !l.lasting {
		for _, frame := range l.frames {
			clear(frame)
		}
	}
	l.decoder.Reset()
	l.rows, l.frames, l.lasting = l.rows[:0], l.frames[:0], false
}

// lend returns a row as the store does.
func (d *disk) lend(row causal.Row) causal.Row {
	if !d.w.cfg.reuses {
		return row
	}
	return d.w.nodes[d.node].lent.row(row)
}

// owned returns a flat row or a delta that shares no memory with its source.
func owned(row causal.Row) causal.Row {
	row.Versions, row.Vector = slices.Clone(row.Versions), slices.Clone(row.Vector)
	for i := range row.Versions {
		row.Versions[i].Payload = bytes.Clone(row.Versions[i].Payload)
	}
	if row.Delta != nil {
		d := *row.Delta
		d.From, d.Removed = slices.Clone(d.From), slices.Clone(d.Removed)
		for i := range d.Removed {
			d.Removed[i].Name = bytes.Clone(d.Removed[i].Name)
		}
		row.Delta = &d
	}
	return row
}
