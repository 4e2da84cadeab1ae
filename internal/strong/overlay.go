package strong

import (
	"slices"

	"shoal/internal/carve"
	"shoal/internal/causal"
	"shoal/internal/types"
	"shoal/internal/wire"
)

// proposal is a log entry that a leader builds or has proposed, and what waits for it.
type proposal struct {
	index, term uint64
	data        []byte   // only ever appended to, because the overlay and results point into it
	keys        []string // that it has put into the overlay
	writer      int64    // of its last put: see recordWriter
	events      []types.KeyEvent
	uses        []keyUse
	requests    []*request
	reclaimed   int  // expired hash fields that it removes
	clears      bool // it removes all keys
}

// keyUse is the usage that RESTORE gives a key.
type keyUse struct {
	key string
	use types.Use
}

func (p *proposal) empty() bool { return len(p.data) == 0 && len(p.requests) == 0 }

// overlay is the database as the leader sees it: the applied rows, and the changes of entries that are not applied yet.
type overlay struct {
	disk    *disk
	rows    map[string]pendingRow
	names   *carve.Strings // for the keys of rows
	open    *proposal      // takes the changes
	visited bool           // a lookup has found a pending row since the caller cleared this
	sizes   int            // of the last entry, as a guess for the next
	sealed  int            // bytes of the earlier entries that are not applied yet
}

// pendingRow is a row that an unapplied entry writes. The zero row is a removal.
type pendingRow struct {
	by      *proposal
	encoded []byte // a flat row, which is decoded when it is first read; nil: see row
	row     causal.Row
}

func newOverlay(d *disk) overlay {
	return overlay{disk: d, rows: map[string]pendingRow{}, names: new(carve.Strings), open: &proposal{}}
}

func (o *overlay) look(ref wire.Ref) (causal.Row, error) {
	x, pending := o.rows[string(ref.Key)]
	if !pending {
		return o.disk.store.Look(ref)
	}
	o.visited = true
	if x.encoded == nil {
		return x.row, nil
	}
	row, err := causal.DecodeRow(x.encoded)
	// A key that is written all the time never leaves the overlay, and must become large here to be sent as deltas.
	if least := o.disk.cfg.Limits.LargeFrom; err == nil && row.MayBeLarge(least) {
		if row = row.ToLarge(least); row.Large() {
			o.rows[string(ref.Key)] = pendingRow{by: x.by, row: row}
		}
	}
	return row, err
}

func (o *overlay) set(key []byte, x pendingRow) {
	name := o.names.Of(key)
	x.by = o.open
	o.rows[name], o.open.keys = x, append(o.open.keys, name)
}

// record returns the open entry's data, with the kind of a new record appended.
func (o *overlay) record(k recordKind) []byte {
	if o.open.data == nil {
		o.open.data = make([]byte, 0, o.sizes)
	}
	return appendNumbers(o.open.data, uint64(k))
}

// put adds the changes of one operation, unless their entry would not fit a frame. If a page cannot be read, it panics
// before it has changed anything.
func (o *overlay) put(changes []types.Change, writer int64) (fits bool) {
	var few [2]pendingRow
	p, rows, data := o.open, few[:0], o.record(recordPut)
	if writer != p.writer {
		data = appendNumbers(o.record(recordWriter), uint64(writer), uint64(recordPut))
	}
	for i := range changes {
		if i > 0 {
			data = appendNumbers(data, uint64(recordPut))
		}
		after, at := &changes[i].After, 0
		if delta, ok := after.ToDelta(); ok {
			data, _ = appendRow(data, changes[i].Key, delta)
			rows = append(rows, pendingRow{row: detach(after.Settled().ToSmall(o.disk.cfg.Limits.LargeFrom))})
		} else {
			data, at = appendRow(data, changes[i].Key, after.Flat())
			rows = append(rows, pendingRow{encoded: slices.Clip(data[at:])})
		}
		if most := o.disk.cfg.MaxRow; most > 0 && len(data)-len(p.data) > most {
			return false
		}
	}
	p.data, p.writer = data, writer
	for i := range changes {
		o.set(changes[i].Key, rows[i])
	}
	return true
}

// detach returns a row that outlives the tick and the client's buffers. Its trees are immutable, and shared.
func detach(row causal.Row) causal.Row {
	row.Versions, row.Vector = slices.Clone(row.Versions), slices.Clone(row.Vector)
	for i := range row.Versions {
		row.Versions[i].Payload = slices.Clone(row.Versions[i].Payload)
	}
	return row
}

// remove adds the removal of a row. k is recordExpire or recordCollect.
func (o *overlay) remove(k recordKind, key []byte) {
	o.open.data = appendBytes(o.record(k), key)
	o.set(key, pendingRow{})
}

// emit adds events, which are published when the entry is committed.
func (o *overlay) emit(key []byte, e types.Event) {
	o.open.events = append(o.open.events, types.KeyEvent{Key: slices.Clone(key), Event: e})
}

// maxGuessedKeys bounds the room for keys that an entry begins with, if the last one had as many.
const maxGuessedKeys = 1 << 10

// pendingBytes returns the size of the entries that are not applied yet.
func (o *overlay) pendingBytes() int { return o.sealed + len(o.open.data) }

// seal starts the next entry.
func (o *overlay) seal() {
	o.sealed += len(o.open.data)
	o.sizes = min(len(o.open.data), o.disk.cfg.Limits.Entry)
	o.open = &proposal{keys: make([]string, 0, min(len(o.open.keys), maxGuessedKeys))}
}

// applied forgets the rows of an entry that the store now has.
func (o *overlay) applied(p *proposal) {
	o.sealed -= len(p.data)
	for _, key := range p.keys {
		if o.rows[key].by == p {
			delete(o.rows, key)
		}
	}
}
