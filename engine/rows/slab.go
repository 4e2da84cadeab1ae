package rows

import (
	"encoding/binary"
	"math"

	"shoal/engine/format"
	"shoal/internal/causal"
)

// Rows in memory are stored in slabs, as records: header, name, sealed value. A record is immutable except for its
// header's flags and access statistic, and a slab is append-only. When enough of a slab is garbage, its live rows are
// copied elsewhere and Go's garbage collector frees it. The result of a read may therefore alias a slab indefinitely,
// and the collector sees a few pointers per megabyte rather than several per row.
//
// The header is little endian: name length (4 bytes), value length (4), log segment of the row's last write (4), flags
// (1), access statistic (4; see uses.go). An empty value marks a row that was deleted since the last checkpoint. A
// value can also be a placeholder for a large collection (large.go).
const (
	recordHeader = 17
	slabBytes    = 256 << 10
	largeRecord  = slabBytes / 4 // a larger record has a slab of its own
)

// Flags of a record.
const (
	flagUsed    = 1 << iota // read or written since the clock hand passed
	flagPlain               // one value that does not expire: counted without decoding
	flagGarbage             // no table points to it
	flagNew                 // the sorted store never had the row, unless a checkpoint has begun on its segment
	flagDeleted             // one deletion and nothing else: counted and skipped without decoding
)

// Record is a row in memory: see the comment above.
type Record []byte

// Name is the row's name.
func (r Record) Name() []byte {
	n := binary.LittleEndian.Uint32(r)
	return r[recordHeader : recordHeader+n : recordHeader+n]
}

// Value is the sealed value, nil when there is no row.
func (r Record) Value() []byte {
	if binary.LittleEndian.Uint32(r[4:]) == 0 {
		return nil
	}
	v := r[recordHeader+binary.LittleEndian.Uint32(r):]
	return v[:len(v):len(v)]
}

// EncodedRow returns the encoded row, without its seal.
func (r Record) EncodedRow() []byte { return r.Value()[format.SealSize:] }

// Plain reports whether the row holds one value that does not expire.
func (r Record) Plain() bool { return r.has(flagPlain) }

// Deleted reports whether the row holds one deletion (causal.Version.IsDeletion) and nothing else.
func (r Record) Deleted() bool { return r.has(flagDeleted) }

func (r Record) segment() uint32 { return binary.LittleEndian.Uint32(r[8:]) }

func (r Record) has(flag byte) bool { return r[12]&flag != 0 }

func (r Record) use() {
	if r[12]&flagUsed == 0 { // do not dirty the cache line for nothing
		r[12] |= flagUsed
	}
}

type slab struct {
	buf  []byte // length: what is filled
	live int    // bytes of records that a table points to

	oldest, newest uint32 // bounds on the segments of its records
	deletions      int    // bytes of the deletions that were added to it
}

// slabs are all slabs. Number 0 is never used: it marks an empty cell of a table.
type slabs struct {
	all   []slab
	free  []uint32
	large largeRows

	// The slabs being filled, 0: none. Rows that the sorted store lacks cannot be evicted, and a checkpoint holds on to
	// their slabs. They are kept apart, so that eviction need not copy them.
	dirtyHead, cleanHead uint32
	spilled              uint32 // records of segments up to it are clean

	sink uint32 // keeps the compiler from eliminating prefetch reads

	held     int64 // bytes allocated
	live     int64 // bytes of live records
	garbage  int64 // bytes of the other records
	released int64 // bytes of all slabs that were ever dropped
	added    int64 // bytes of all records ever added, without copies

	hand      uint32   // CLOCK hand: where eviction continues
	emptying  uint32   // the slab being emptied, 0: none
	emptied   int      // bytes of that slab already processed
	evicting  bool     // the CLOCK hand chose that slab
	search    uint32   // where the search for garbage continues
	fruitless int64    // no search is worthwhile until there is more garbage than this
	obsolete  []uint32 // slabs with many deletions that the sorted store has
}

// at returns the record at an offset.
func (m *slabs) at(id, off uint32) Record {
	b := m.all[id].buf[off:]
	n := recordHeader + binary.LittleEndian.Uint32(b) + binary.LittleEndian.Uint32(b[4:])
	return Record(b[:n:n])
}

// add appends a record.
func (m *slabs) add(name, value []byte, segment uint32, flags byte, use uses) (id, off uint32) {
	size := recordHeader + len(name) + len(value)
	id, off, b := m.room(size, segment, len(value) == 0)
	binary.LittleEndian.PutUint64(b, uint64(len(name))|uint64(len(value))<<32)
	binary.LittleEndian.PutUint32(b[8:], segment)
	b[12] = flags
	Record(b).setUses(use)
	copy(b[recordHeader:], name)
	causal.CopyBytes(b[recordHeader+len(name):], value)
	m.added += int64(size)
	return id, off
}

// copy appends a copy of a record, with other flags.
func (m *slabs) copy(rec Record, flags byte) (id, off uint32) {
	id, off, b := m.room(len(rec), rec.segment(), !rec.Present())
	causal.CopyBytes(b, rec)
	b[12] = flags
	return id, off
}

// room makes room for a record of a segment and returns its bytes.
func (m *slabs) room(size int, segment uint32, deletion bool) (id, off uint32, b []byte) {
	head := &m.dirtyHead
	if segment <= m.spilled {
		head = &m.cleanHead
	}
	switch {
	case size > largeRecord:
		id = m.make(size)
	case *head == 0 || cap(m.all[*head].buf)-len(m.all[*head].buf) < size:
		*head = m.make(slabBytes)
		fallthrough
	default:
		id = *head
	}
	s := &m.all[id]
	at := len(s.buf)
	s.buf = s.buf[:at+size]
	s.live, s.oldest, s.newest = s.live+size, min(s.oldest, segment), max(s.newest, segment)
	if deletion {
		s.deletions += size
	}
	m.live += int64(size)
	return id, uint32(at), s.buf[at:]
}

// filling reports whether records are being added to a slab.
func (m *slabs) filling(id uint32) bool { return id == m.dirtyHead || id == m.cleanHead }

func (m *slabs) make(size int) uint32 {
	m.held += int64(size)
	s := slab{buf: make([]byte, 0, size), oldest: math.MaxUint32}
	if n := len(m.free); n > 0 {
		id := m.free[n-1]
		m.free = m.free[:n-1]
		m.all[id] = s
		return id
	}
	if len(m.all) == 0 {
		m.all = append(m.all, slab{})
	}
	m.all = append(m.all, s)
	return uint32(len(m.all) - 1)
}

// release turns a record into garbage.
func (m *slabs) release(id, off uint32) {
	rec := m.at(id, off)
	rec[12] |= flagGarbage
	m.large.drop(rec.Value())
	m.unlive(id, len(rec))
	if m.all[id].live == 0 && !m.filling(id) && id != m.emptying {
		m.drop(id)
	}
}

// unlive counts a record's bytes as garbage.
func (m *slabs) unlive(id uint32, size int) {
	m.all[id].live -= size
	m.live -= int64(size)
	m.garbage += int64(size)
}

// drop frees a slab. Only data returned by earlier reads may still point into it.
func (m *slabs) drop(id uint32) {
	m.held -= int64(cap(m.all[id].buf))
	m.released += int64(cap(m.all[id].buf))
	m.garbage -= int64(len(m.all[id].buf) - m.all[id].live)
	m.live -= int64(m.all[id].live) // records with corrupt names
	m.all[id] = slab{}
	m.free = append(m.free, id)
}

// begin starts emptying a slab. It returns false for slab 0.
func (m *slabs) begin(id uint32, evicting bool) bool {
	switch id {
	case 0:
		return false
	case m.dirtyHead:
		m.dirtyHead = 0
	case m.cleanHead:
		m.cleanHead = 0
	}
	m.emptying, m.emptied, m.evicting = id, 0, evicting
	return true
}

// searchSlabs is how many slabs are compared to find a wasteful one, so that the search does not grow with memory.
const searchSlabs = 1024

// mostWasteful returns the slab with the largest share of garbage among the next few, or 0 if none has more than one
// byte in share. Slabs that a checkpoint of the segments up to spilling may hold are left alone: emptying them would
// free nothing.
func (m *slabs) mostWasteful(share int, spilling uint32) (best uint32) {
	garbage, of := 1, share
	for seen := 1; seen < len(m.all) && (seen <= searchSlabs || best == 0); seen++ {
		m.search++
		if int(m.search) >= len(m.all) {
			m.search = 1
		}
		b := &m.all[m.search]
		pinned := max(b.oldest, m.spilled+1) <= min(b.newest, spilling)
		if int64(len(b.buf)-b.live)*int64(of) > int64(garbage)*int64(len(b.buf)) && !pinned && !m.filling(m.search) {
			best, garbage, of = m.search, len(b.buf)-b.live, len(b.buf)
		}
	}
	return best
}

// noteSpilled records how far the sorted store has advanced, and lists the slabs that this makes obsolete.
func (m *slabs) noteSpilled(through uint32) {
	if through == m.spilled {
		return
	}
	m.spilled, m.obsolete, m.fruitless = through, m.obsolete[:0], 0
	for id := range uint32(len(m.all)) {
		if m.isObsolete(id) {
			m.obsolete = append(m.obsolete, id)
		}
	}
}

// isObsolete reports whether more than an eighth of a slab is deletions that the sorted store has.
func (m *slabs) isObsolete(id uint32) bool {
	b := &m.all[id]
	return b.deletions > slabBytes/8 && b.newest <= m.spilled
}

// nextObsolete takes a slab from the list of obsolete ones. It returns 0 if there is none.
func (m *slabs) nextObsolete() uint32 {
	for len(m.obsolete) > 0 {
		id := m.obsolete[0]
		m.obsolete = m.obsolete[1:]
		if m.isObsolete(id) { // its number may have been reused
			return id
		}
	}
	return 0
}

// IsPlain reports whether a row is of the common kind; see Record.Plain.
func IsPlain(row causal.Row) bool { return plainFlag(row) != 0 }

// contentFlags returns the flags that describe a row.
func contentFlags(row causal.Row) byte {
	if len(row.Versions) == 1 && row.Versions[0].IsDeletion() && !row.HasTrees() {
		return flagDeleted
	}
	return plainFlag(row)
}

// plainFlag returns flagPlain for the usual row: one value, or only elements, without a TTL or a conflict.
func plainFlag(c causal.Row) byte {
	for i := range c.Versions {
		if v := &c.Versions[i]; v.Kind == causal.KindTombstone || v.Expiry != 0 || v.HasFieldTTL() ||
			i > 0 && !v.Kind.Element() {
			return 0
		}
	}
	if c.Text != nil || len(c.Versions) == 0 || len(c.Versions) > 1 && !c.Versions[0].Kind.Element() ||
		c.MayHaveConflict() {
		return 0
	}
	return flagPlain
}
