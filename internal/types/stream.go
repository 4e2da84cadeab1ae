package types

import (
	"bytes"
	"encoding/binary"
	"iter"
	"math"
	"slices"
	"strconv"

	"shoal/internal/causal"
)

// A stream is a collection with several kinds of element, distinguished by the first byte of their names:
//
//	streamHead   actor                   metadata that outlives deleted entries; see past
//	streamEntry  id, actor               an entry
//	streamGroup  group, part of it ...   see stream_group.go
//
// actor is the actor ID of the coordinator that wrote the element. The same entry ID from both sides of a network
// partition therefore yields two entries, and neither side overwrites the other's head. RENAME and COPY keep the names,
// so a head can have concurrent versions all the same. The stream's metadata is the maximum over all of them.
const (
	streamHead  = 'h'
	streamEntry = 'e'
	streamGroup = causal.StreamGroup
)

// streamID is a time in milliseconds and a sequence number.
type streamID struct{ ms, seq uint64 }

var lastStreamID = streamID{math.MaxUint64, math.MaxUint64}

const streamIDBytes = causal.StreamIDBytes

func (id streamID) append(b []byte) []byte {
	return binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint64(b, id.ms), id.seq)
}

func readStreamID(b []byte) streamID {
	return streamID{binary.BigEndian.Uint64(b), binary.BigEndian.Uint64(b[8:])}
}

func (id streamID) compare(o streamID) int {
	switch {
	case id == o:
		return 0
	case id.ms < o.ms || id.ms == o.ms && id.seq < o.seq:
		return -1
	}
	return 1
}

func (id streamID) max(o streamID) streamID {
	if id.compare(o) < 0 {
		return o
	}
	return id
}

func (id streamID) min(o streamID) streamID {
	if id.compare(o) > 0 {
		return o
	}
	return id
}

// next returns the ID after this one; ok is false for the last possible ID.
func (id streamID) next() (_ streamID, ok bool) {
	switch {
	case id == lastStreamID:
		return id, false
	case id.seq == math.MaxUint64:
		return streamID{id.ms + 1, 0}, true
	}
	return streamID{id.ms, id.seq + 1}, true
}

// previous returns the ID before this one; ok is false for 0-0.
func (id streamID) previous() (_ streamID, ok bool) {
	switch {
	case id == streamID{}:
		return id, false
	case id.seq == 0:
		return streamID{id.ms - 1, math.MaxUint64}, true
	}
	return streamID{id.ms, id.seq - 1}, true
}

// text formats the ID as "ms-seq".
func (id streamID) text() []byte {
	b := strconv.AppendUint(make([]byte, 0, 24), id.ms, 10)
	return strconv.AppendUint(append(b, '-'), id.seq, 10)
}

// parseStreamID parses "ms-seq", or "ms" with the given default sequence number.
func parseStreamID(b []byte, seq uint64) (id streamID, ok bool) {
	ms, rest, both := bytes.Cut(b, []byte("-"))
	if id.ms, ok = parseUint(ms); !ok {
		return id, false
	}
	id.seq = seq
	if both {
		id.seq, ok = parseUint(rest)
	}
	return id, ok
}

// parseUint reads a decimal uint64. Unlike ParseInt it takes leading zeros, as Redis does in ids.
func parseUint(b []byte) (n uint64, ok bool) {
	if len(b) == 0 || len(b) > maxIntLen {
		return 0, false
	}
	for _, ch := range b {
		if ch < '0' || ch > '9' || n > math.MaxUint64/10 || n == math.MaxUint64/10 && ch > '5' {
			return 0, false
		}
		n = n*10 + uint64(ch-'0')
	}
	return n, true
}

// stream is an open stream.
type stream struct {
	*elements
	past
	heads [][]byte // names of the heads that were merged

	entries int // the number of entries, if counted is set
	counted bool
}

// stream opens the stream of the key.
func (c *Call) stream(look bool) (s *stream, ok bool) {
	c.ReadsState = c.ReadsState || look
	e, ok := c.open(causal.KindStream)
	if !ok {
		return nil, false
	}
	s = &stream{elements: e}
	for name, value := range s.ordered([]byte{streamHead}, []byte{streamHead + 1}, false) {
		s.heads = append(s.heads, name)
		s.join(value)
	}
	if s.hasSiblings() || len(s.heads) > 1 {
		s.joinConcurrentHeads()
	}
	return s, true
}

// joinConcurrentHeads merges the versions of the heads that are not visible. Heads that come from different keys have
// counted different entries under one actor ID, so the maximum of their counts can be too low.
func (s *stream) joinConcurrentHeads() {
	for _, name := range s.heads {
		for _, v := range s.versionsOf(name) {
			_, value := v.Element()
			s.join(value)
		}
	}
	if length := uint64(s.length()); length > s.added() {
		s.recount(length)
	}
}

// exists reports whether there is a stream, which may be empty.
func (s *stream) exists() bool { return s.elements.len() > 0 }

// length returns the number of entries.
func (s *stream) length() int {
	if !s.counted {
		s.entries, s.counted = s.count([]byte{streamEntry}, []byte{streamEntry + 1}), true
	}
	return s.entries
}

// putEntry and dropEntry are put and drop for entries, and keep length right.

func (s *stream) putEntry(name, fields []byte) {
	if s.put(name, fields) {
		s.entries++
	}
}

func (s *stream) dropEntry(name []byte) {
	if s.drop(name) {
		s.entries--
	}
}

// keep writes the head and closes the stream.
func (s *stream) keep() {
	s.keepHead()
	s.close()
}

func (s *stream) keepHead() {
	s.fold()
	own := binary.BigEndian.AppendUint64([]byte{streamHead}, s.actorID())
	for _, name := range s.heads {
		if !bytes.Equal(name, own) {
			s.drop(name)
		}
	}
	s.putLast(own, s.append(nil))
}

// actorID returns the coordinator's actor ID.
func (s *stream) actorID() uint64 { return uint64(s.call.Last.Actor) }

// entry is a stream entry.
type entry struct {
	id      streamID
	actorID uint64
	name    []byte
	fields  []byte // encoded
}

func entryName(id streamID, actorID uint64) []byte {
	name := append(make([]byte, 0, 1+streamIDBytes+8), streamEntry)
	return binary.BigEndian.AppendUint64(id.append(name), actorID)
}

func entryOf(name, fields []byte) entry {
	return entry{readStreamID(name[1:]), binary.BigEndian.Uint64(name[1+streamIDBytes:]), name, fields}
}

// between yields the entries from the first id to the last, in order or backwards. The stream must not be changed
// meanwhile.
func (s *stream) between(from, to streamID, backwards bool) iter.Seq[entry] {
	return func(yield func(entry) bool) {
		end := []byte{streamEntry + 1}
		if next, ok := to.next(); ok {
			end = entryName(next, 0)
		}
		for name, fields := range s.ordered(entryName(from, 0), end, backwards) {
			if !yield(entryOf(name, fields)) {
				return
			}
		}
	}
}

// find returns the entries with an ID. There are several if both sides of a network partition issued it.
func (s *stream) find(id streamID) (list []entry) {
	if s.folded.actorID != 0 && id.compare(s.folded.id) <= 0 {
		return slices.Collect(s.between(id, id, false))
	}
	for _, m := range s.actors {
		name := entryName(id, m.actorID)
		if fields, ok := s.get(name); ok {
			list = append(list, entryOf(name, fields))
		}
	}
	return list
}

// edge returns the first or the last entry; ok is false if there is none.
func (s *stream) edge(last bool) (x entry, ok bool) {
	name, fields, ok := s.firstOrdered([]byte{streamEntry}, []byte{streamEntry + 1}, last)
	if !ok {
		return entry{}, false
	}
	return entryOf(name, fields), true
}

// encodeFields concatenates the fields and values of an entry, each with a length prefix.
func encodeFields(fields [][]byte) []byte {
	size := 0
	for _, f := range fields {
		size += binary.MaxVarintLen32 + len(f)
	}
	b := make([]byte, 0, size)
	for _, f := range fields {
		b = append(binary.AppendUvarint(b, uint64(len(f))), f...)
	}
	return b
}

func (x entry) each(yield func([]byte) bool) {
	for b := x.fields; len(b) > 0; {
		n, size := binary.Uvarint(b)
		if size <= 0 || n > uint64(len(b)-size) || !yield(b[size:size+int(n)]) {
			return
		}
		b = b[size+int(n):]
	}
}

// appendEntries appends entries in the format of XRANGE.
func appendEntries(b []byte, list []entry) []byte {
	b = appendArray(b, len(list))
	for _, x := range list {
		b = appendEntry(b, x)
	}
	return b
}

func appendEntry(b []byte, x entry) []byte {
	b = appendBulk(appendArray(b, 2), x.id.text())
	n := 0
	for range x.each {
		n++
	}
	b = appendArray(b, n)
	for f := range x.each {
		b = appendBulk(b, f)
	}
	return b
}
