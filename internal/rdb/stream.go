package rdb

import (
	"bytes"
	"encoding/binary"
	"math"
	"strconv"
)

// Stream is what a stream holds.
type Stream struct {
	Entries       []Entry // in the order of their ids
	Last, Deleted ID      // the last id given, and the largest that XDEL removed
	Added         uint64  // entries, ever
	Counts        bool    // Added, Deleted and Group.Read are known, as from Redis 7.0 on
	Groups        []Group
}

// ID is an entry's: milliseconds and a number.
type ID struct{ Ms, Seq uint64 }

func (id ID) compare(o ID) int {
	if id.Ms < o.Ms || id.Ms == o.Ms && id.Seq < o.Seq {
		return -1
	}
	if id == o {
		return 0
	}
	return 1
}

// Entry is one of a stream's.
type Entry struct {
	ID     ID
	Fields [][]byte // each with its value behind it
}

// Group is a consumer group.
type Group struct {
	Name      []byte
	Last      ID    // given
	Read      int64 // entries given, -1: unknown
	Consumers []Consumer
	Pending   []Pending // in the order of their ids
}

// Consumer is one of a group.
type Consumer struct {
	Name   []byte
	Seen   int64 // unix ms
	Active int64 // unix ms, or -1 for never; equal to Seen in the forms before Redis 7.2
}

// Pending is an entry that was given and is not acknowledged.
type Pending struct {
	ID       ID
	Consumer int   // number among the group's
	At       int64 // when it was given last, unix ms
	Times    uint64
}

// Entries lie in listpacks of so many, or of so many bytes, as Redis makes them.
const (
	nodeEntries = 100
	nodeBytes   = 4096
)

// Flags of an entry in a listpack.
const (
	entryDeleted    = 1
	entrySameFields = 2 // as the listpack's head names them
)

// maxGrowth is how much larger entries may be than what they were read from: names of fields are written once for many.
const maxGrowth = 100

func (r *reader) id() ID {
	ms, _ := r.length()
	seq, _ := r.length()
	return ID{ms, seq}
}

func (r *reader) rawID() (id ID) {
	if b := r.take(16); b != nil {
		id = ID{binary.BigEndian.Uint64(b), binary.BigEndian.Uint64(b[8:])}
	}
	return id
}

func (r *reader) stream(form byte) *Stream {
	s := &Stream{Counts: form != streamOfRedis5}
	growth := maxGrowth * len(r.b)
	for range r.count() {
		if b := r.text(); len(b) == 16 {
			r.entries(s, ID{binary.BigEndian.Uint64(b), binary.BigEndian.Uint64(b[8:])}, &growth)
		} else {
			r.fail()
		}
		if r.bad {
			return s
		}
	}
	if n, _ := r.length(); n != uint64(len(s.Entries)) {
		r.fail()
	}
	if s.Last, s.Added = r.id(), uint64(len(s.Entries)); s.Counts {
		r.id() // the first: it follows from the entries
		s.Deleted = r.id()
		s.Added, _ = r.length()
	}
	for range r.count() {
		if r.bad {
			return s
		}
		s.Groups = append(s.Groups, r.group(form))
	}
	return s
}

// entries reads a listpack, whose ids count from a first one.
func (r *reader) entries(s *Stream, from ID, growth *int) {
	before := *r.room
	list := r.listpack(r.text())
	if !r.bad {
		*r.room = before // the list goes with the node
	}
	next := func() (b []byte) {
		if len(list) == 0 {
			r.fail()
			return nil
		}
		b, list = list[0], list[1:]
		*growth -= len(b) + 1
		return b
	}
	number := func() int {
		n, err := strconv.ParseInt(string(next()), 10, 64)
		if err != nil {
			r.fail()
		}
		return int(n)
	}
	number() // how many there are
	number() // and how many were deleted
	fields := number()
	if fields < 0 || fields > len(list) {
		r.fail()
		return
	}
	names := list[:fields]
	list = list[fields:]
	for number(); len(list) > 0 && !r.bad; {
		flags := number()
		e := Entry{ID: ID{from.Ms + uint64(number()), from.Seq + uint64(number())}}
		if flags&entrySameFields != 0 {
			for _, name := range names {
				if *growth -= len(name) + 1; *growth < 0 {
					r.fail()
					return
				}
				e.Fields = append(e.Fields, name, next())
			}
		} else {
			for range 2 * min(number(), len(list)) {
				e.Fields = append(e.Fields, next())
			}
		}
		number() // how many items it took
		if n := len(s.Entries); n > 0 && e.ID.compare(s.Entries[n-1].ID) <= 0 {
			r.fail()
		}
		if flags&entryDeleted == 0 {
			s.Entries = append(s.Entries, e)
		}
	}
}

func (r *reader) group(form byte) Group {
	g := Group{Name: r.text(), Last: r.id(), Read: -1}
	if form != streamOfRedis5 {
		n, _ := r.length()
		g.Read = int64(n)
	}
	at := map[ID]int{}
	for range r.count() {
		if r.bad {
			return g
		}
		p := Pending{ID: r.rawID(), Consumer: -1, At: r.number(8)}
		p.Times, _ = r.length()
		at[p.ID] = len(g.Pending)
		g.Pending = append(g.Pending, p)
	}
	for i := range r.count() {
		if r.bad {
			return g
		}
		c := Consumer{Name: r.text(), Seen: r.number(8)}
		if c.Active = c.Seen; form == streamOfRedis72 {
			c.Active = r.number(8)
		}
		g.Consumers = append(g.Consumers, c)
		for range r.count() {
			p, ok := at[r.rawID()]
			if !ok {
				r.fail()
				return g
			}
			g.Pending[p].Consumer = i
		}
	}
	for _, p := range g.Pending {
		if p.Consumer < 0 {
			r.fail()
		}
	}
	return g
}

func appendNumber(b []byte, n uint64) []byte {
	if n <= math.MaxInt64 {
		return appendLength(b, int(n))
	}
	return binary.BigEndian.AppendUint64(append(b, 0x81), n)
}

func appendText(b, text []byte) []byte { return append(appendLength(b, len(text)), text...) }

func appendID(b []byte, id ID) []byte { return appendNumber(appendNumber(b, id.Ms), id.Seq) }

func appendRawID(b []byte, id ID) []byte {
	return binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint64(b, id.Ms), id.Seq)
}

func (s *Stream) append(b []byte) []byte {
	var nodes []byte
	n, first := 0, ID{}
	for list := s.Entries; len(list) > 0; n++ {
		node, taken := packEntries(list)
		nodes = appendText(appendText(nodes, appendRawID(nil, list[0].ID)), node)
		list = list[taken:]
	}
	if len(s.Entries) > 0 {
		first = s.Entries[0].ID
	}
	b = append(appendLength(b, n), nodes...)
	b = appendID(appendID(appendID(appendLength(b, len(s.Entries)), s.Last), first), s.Deleted)
	b = appendLength(appendNumber(b, s.Added), len(s.Groups))
	for _, g := range s.Groups {
		b = appendNumber(appendID(appendText(b, g.Name), g.Last), uint64(g.Read))
		b = appendLength(b, len(g.Pending))
		own := make([][]byte, len(g.Consumers))
		for _, p := range g.Pending {
			b = binary.LittleEndian.AppendUint64(appendRawID(b, p.ID), uint64(p.At))
			b = appendNumber(b, p.Times)
			own[p.Consumer] = appendRawID(own[p.Consumer], p.ID)
		}
		b = appendLength(b, len(g.Consumers))
		for i, c := range g.Consumers {
			b = binary.LittleEndian.AppendUint64(appendText(b, c.Name), uint64(c.Seen))
			b = append(appendLength(b, len(own[i])/16), own[i]...)
		}
	}
	return b
}

// packEntries makes a listpack of the first entries, and returns how many it has.
func packEntries(list []Entry) (b []byte, taken int) {
	var head, body packer
	master := list[0]
	for _, e := range list {
		if taken == nodeEntries || taken > 0 && len(body.b) >= nodeBytes {
			break
		}
		taken++
		same, before := e.sameFields(master), body.n
		if same {
			body.number(entrySameFields)
		} else {
			body.number(0)
		}
		body.number(int64(e.ID.Ms - master.ID.Ms))
		body.number(int64(e.ID.Seq - master.ID.Seq))
		if !same {
			body.number(int64(len(e.Fields) / 2))
		}
		for i, text := range e.Fields {
			if !same || i%2 != 0 {
				body.text(text)
			}
		}
		body.number(int64(body.n - before))
	}
	head.number(int64(taken))
	head.number(0)
	head.number(int64(len(master.Fields) / 2))
	for i := 0; i < len(master.Fields); i += 2 {
		head.text(master.Fields[i])
	}
	head.number(0)
	b = binary.LittleEndian.AppendUint32(nil, uint32(6+len(head.b)+len(body.b)+1))
	b = binary.LittleEndian.AppendUint16(b, uint16(min(head.n+body.n, math.MaxUint16)))
	return append(append(append(b, head.b...), body.b...), endOfPiece), taken
}

func (e *Entry) sameFields(o Entry) bool {
	if len(e.Fields) != len(o.Fields) {
		return false
	}
	for i := 0; i < len(e.Fields); i += 2 {
		if !bytes.Equal(e.Fields[i], o.Fields[i]) {
			return false
		}
	}
	return true
}

// packer writes the items of a listpack.
type packer struct {
	b []byte
	n int
}

func (p *packer) number(n int64) {
	at := len(p.b)
	if n >= 0 && n < 1<<7 {
		p.b = append(p.b, byte(n))
	} else {
		p.b = binary.LittleEndian.AppendUint64(append(p.b, 0xf4), uint64(n))
	}
	p.end(at)
}

func (p *packer) text(text []byte) {
	at := len(p.b)
	switch n := len(text); {
	case n < 1<<6:
		p.b = append(p.b, 0x80|byte(n))
	case n < 1<<12:
		p.b = append(p.b, 0xe0|byte(n>>8), byte(n))
	default:
		p.b = binary.LittleEndian.AppendUint32(append(p.b, 0xf0), uint32(n))
	}
	p.b = append(p.b, text...)
	p.end(at)
}

// end writes the length of an item behind it, the highest 7 bits first.
func (p *packer) end(at int) {
	n := len(p.b) - at
	for i := int(sizeOfLength(n)) - 1; i >= 0; i-- {
		x := byte(n>>(7*i)) & 0x7f
		if i != int(sizeOfLength(n))-1 {
			x |= 0x80
		}
		p.b = append(p.b, x)
	}
	p.n++
}
