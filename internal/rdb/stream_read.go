package rdb

import (
	"encoding/binary"
	"math"
	"strconv"
)

// maxGrowth is how much larger than a payload its entries may be: the names of fields are written once for many.
const maxGrowth = 100

const rawIDSize = 16

func parseRawID(b []byte) ID { return ID{binary.BigEndian.Uint64(b), binary.BigEndian.Uint64(b[8:])} }

func (r *reader) id() ID { return ID{r.unsigned(), r.unsigned()} }

func (r *reader) rawID() ID {
	if b := r.take(rawIDSize); b != nil {
		return parseRawID(b)
	}
	return ID{}
}

// entriesRead is what the nodes of a stream have yielded so far.
type entriesRead struct {
	count  uint64
	newest ID
	growth int // the bytes that further entries may have
}

func (r *reader) stream(form byte, out *pieces) {
	read := entriesRead{growth: maxGrowth * len(r.b)}
	if r.file != nil {
		read.growth = math.MaxInt // pieces are bounded
	}
	for n := r.count(); n > 0 && !r.bad; n-- {
		if first := r.text(); len(first) == rawIDSize {
			r.entries(parseRawID(first), &read, out)
		} else {
			r.fail("a stream node has no valid ID")
		}
	}
	if r.unsigned() != read.count {
		r.fail("a stream's length differs from the number of its entries")
	}
	if out.Stream == nil {
		out.Stream = &Stream{}
	}
	s := out.Stream
	s.Counts, s.Activity = form != streamOfRedis5, form >= streamOfRedis72
	s.Last, s.Added = r.id(), read.count
	if s.Counts {
		r.id() // the first: it follows from the entries
		s.Deleted, s.Added = r.id(), r.unsigned()
	}
	for n := r.count(); n > 0 && !r.bad; n-- {
		s.Groups = append(s.Groups, r.group(form))
	}
	if form >= streamOfRedis86 {
		s.Deduplicated = r.skipProducers()
	}
}

// entries reads a listpack, whose IDs count from a first one.
func (r *reader) entries(from ID, read *entriesRead, out *pieces) {
	const malformed = "a stream node is malformed"
	var before room
	if r.room != nil {
		before = *r.room
	}
	list := r.listpack(r.text())
	if r.room != nil && !r.bad {
		*r.room = before // the list goes with the node
	}
	next := func() (b []byte) {
		if len(list) == 0 {
			r.fail(malformed)
			return nil
		}
		b, list = list[0], list[1:]
		read.growth -= len(b) + 1
		return b
	}
	number := func() int {
		n, err := strconv.ParseInt(string(next()), 10, 64)
		if err != nil {
			r.fail(malformed)
		}
		return int(n)
	}
	number() // how many there are
	number() // and how many were deleted
	fields := number()
	if fields < 0 || fields > len(list) {
		r.fail(malformed)
		return
	}
	names := list[:fields]
	list = list[fields:]
	for number(); len(list) > 0 && !r.bad; {
		flags := number()
		e := Entry{ID: ID{from.Ms + uint64(number()), from.Seq + uint64(number())}}
		if flags&entrySameFields != 0 {
			for _, name := range names {
				read.growth -= len(name) + 1
				if read.growth < 0 {
					r.fail(malformed)
					return
				}
				e.Fields = append(e.Fields, name, next())
			}
		} else {
			for range 2 * max(0, min(number(), len(list))) {
				e.Fields = append(e.Fields, next())
			}
		}
		number() // how many items it took
		if read.count > 0 && e.ID.compare(read.newest) <= 0 {
			r.fail("a stream's entries are out of order")
		}
		if flags&entryDeleted == 0 {
			read.count, read.newest = read.count+1, e.ID
			r.addEntry(out, e)
		}
	}
}

func (r *reader) group(form byte) Group {
	const unowned = Released - 1
	g := Group{Name: r.text(), Last: r.id(), Read: -1}
	if form != streamOfRedis5 {
		g.Read = int64(r.unsigned())
	}
	index := map[ID]int{}
	for n := r.count(); n > 0 && !r.bad; n-- {
		p := Pending{ID: r.rawID(), Consumer: unowned, At: r.number(8), Times: r.unsigned()}
		index[p.ID] = len(g.Pending)
		g.Pending = append(g.Pending, p)
	}
	assign := func(consumer int) {
		for n := r.count(); n > 0 && !r.bad; n-- {
			if i, ok := index[r.rawID()]; ok {
				g.Pending[i].Consumer = consumer
			} else {
				r.fail("a consumer has an entry that is not pending in its group")
			}
		}
	}
	for n := r.count(); n > 0 && !r.bad; n-- {
		c := Consumer{Name: r.text(), Seen: r.number(8)}
		c.Active = c.Seen
		if form >= streamOfRedis72 {
			c.Active = r.number(8)
		}
		assign(len(g.Consumers))
		g.Consumers = append(g.Consumers, c)
	}
	if form == streamOfRedis88 {
		assign(Released)
	}
	for _, p := range g.Pending {
		if p.Consumer == unowned {
			r.fail("a pending entry has no consumer")
		}
	}
	return g
}

// skipProducers skips what XADD IDMP remembers, and returns the number of idempotent IDs in it.
func (r *reader) skipProducers() (ids int) {
	r.unsigned() // how long IDs are kept
	r.unsigned() // and how many for each producer
	for producers := r.count(); producers > 0 && !r.bad; producers-- {
		r.text()
		for n := r.count(); n > 0 && !r.bad; n-- {
			r.text()
			r.id()
			ids++
		}
	}
	r.unsigned() // IDs ever added
	r.unsigned() // duplicates ever seen
	return ids
}
