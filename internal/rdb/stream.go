package rdb

import (
	"bytes"
	"encoding/binary"
	"math"
	"slices"
)

// Stream is what a stream holds.
type Stream struct {
	Entries       []Entry // in the order of their ids
	Last, Deleted ID      // the last id given, and the largest that XDEL removed
	Added         uint64  // entries, ever
	Counts        bool    // Added, Deleted and Group.Read are known, as from Redis 7.0 on
	Activity      bool    // Consumer.Active is known, as from Redis 7.2 on
	Deduplicated  int     // idempotent IDs of Redis 8.6's producers; they are counted, but not kept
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
	Consumer int   // index among the group's, or Released
	At       int64 // when it was given last, unix ms
	Times    uint64
}

// Released is the Consumer of a pending entry that XNACK has taken from its consumer.
const Released = -1

// The forms of streams, each of which extends the one before. The number of Redis 7.0's form is that of Streams.
const (
	streamOfRedis5  = 15
	streamOfRedis72 = 21 // with the active time of consumers
	streamOfRedis86 = 26 // with idempotent producers
	streamOfRedis88 = 27 // with released entries
)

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

// form returns the oldest form that holds the stream, and the version that introduced it.
func (s *Stream) form() (form byte, since uint16) {
	for _, g := range s.Groups {
		if slices.ContainsFunc(g.Pending, func(p Pending) bool { return p.Consumer == Released }) {
			return streamOfRedis88, 14
		}
	}
	switch {
	case s.Activity:
		return streamOfRedis72, 11
	case s.Counts:
		return byte(Streams), 10
	}
	return streamOfRedis5, version
}

func (s *Stream) append(b []byte, form byte) []byte {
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
	b = appendID(appendLength(b, len(s.Entries)), s.Last)
	if form != streamOfRedis5 {
		b = appendNumber(appendID(appendID(b, first), s.Deleted), s.Added)
	}
	b = appendLength(b, len(s.Groups))
	for _, g := range s.Groups {
		b = g.append(b, form)
	}
	if form >= streamOfRedis86 {
		const duration, size = 100, 100 // Redis's defaults for idempotent producers, of which none follow
		b = append(appendLength(appendLength(b, duration), size), 0, 0, 0)
	}
	return b
}

func (g *Group) append(b []byte, form byte) []byte {
	b = appendID(appendText(b, g.Name), g.Last)
	if form != streamOfRedis5 {
		b = appendNumber(b, uint64(g.Read))
	}
	b = appendLength(b, len(g.Pending))
	own := make([][]byte, len(g.Consumers))
	var released []byte
	for _, p := range g.Pending {
		b = binary.LittleEndian.AppendUint64(appendRawID(b, p.ID), uint64(p.At))
		b = appendNumber(b, p.Times)
		if p.Consumer == Released {
			released = appendRawID(released, p.ID)
		} else {
			own[p.Consumer] = appendRawID(own[p.Consumer], p.ID)
		}
	}
	b = appendLength(b, len(g.Consumers))
	for i, c := range g.Consumers {
		b = binary.LittleEndian.AppendUint64(appendText(b, c.Name), uint64(c.Seen))
		if form >= streamOfRedis72 {
			b = binary.LittleEndian.AppendUint64(b, uint64(c.Active))
		}
		b = append(appendLength(b, len(own[i])/rawIDSize), own[i]...)
	}
	if form == streamOfRedis88 {
		b = append(appendLength(b, len(released)/rawIDSize), released...)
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
