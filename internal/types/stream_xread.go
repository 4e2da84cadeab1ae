package types

import (
	"bytes"
	"iter"
	"math"
	"slices"
	"strconv"

	"shoal/internal/causal"
)

// xreadOptions is what XREAD and XREADGROUP ask for:
//
//	[GROUP group consumer] [COUNT n] [BLOCK ms] [NOACK] STREAMS key ... id ...
type xreadOptions struct {
	grouped         bool // XREADGROUP
	group, consumer []byte
	named           bool // a group was given; its name may be empty
	most            int64
	block           int64 // ms; 0: forever; -1: do not block
	noAck           bool
	woken           bool // the command has blocked before: see Wait
	keys, ids       [][]byte

	from  []streamID
	fresh []bool // read entries that were not delivered to the group yet
}

// resumedMarker is the first argument of a command that runs again after blocking. A client that sends it is treated as
// if it had blocked.
var resumedMarker = []byte("\x00awoken")

// defaultBlockedCount is the default COUNT for a client that has blocked.
const defaultBlockedCount = 1000

func parseXreadOptions(args [][]byte, grouped bool) (r xreadOptions, errText string) {
	r.grouped, r.most, r.block = grouped, math.MaxInt64, -1
	ok := false
	if len(args) > 0 && bytes.Equal(args[0], resumedMarker) {
		r.woken, args = true, args[1:]
	}
	for ; len(args) > 0 && r.keys == nil; args = args[1:] {
		switch more := len(args) - 1; {
		case Is(args[0], "block") && more > 0:
			args = args[1:]
			if r.block, ok = ParseInt(args[0]); !ok {
				return r, "ERR timeout is not an integer or out of range"
			} else if r.block < 0 {
				return r, errTimeoutNegative
			} else if r.block > maxTimeout {
				return r, errTimeoutRange
			}
		case Is(args[0], "count") && more > 0:
			args = args[1:]
			if r.most, ok = ParseInt(args[0]); !ok {
				return r, errNotInteger
			} else if r.most <= 0 {
				r.most = math.MaxInt64
			}
		case Is(args[0], "streams") && more > 0:
			if args = args[1:]; len(args)%2 != 0 && grouped {
				return r, "ERR Unbalanced 'xreadgroup' list of streams: for each stream key an ID or '>' must be " +
					"specified."
			} else if len(args)%2 != 0 {
				return r, "ERR Unbalanced 'xread' list of streams: for each stream key an ID or '$' must be specified."
			}
			r.keys, r.ids = args[:len(args)/2], args[len(args)/2:]
			args = args[len(args)-1:]
		case Is(args[0], "group") && more > 1:
			if !grouped {
				return r, "ERR The GROUP option is only supported by XREADGROUP. You called XREAD instead."
			}
			r.group, r.consumer, r.named, args = args[1], args[2], true, args[2:]
		case Is(args[0], "noack"):
			if !grouped {
				return r, "ERR The NOACK option is only supported by XREADGROUP. You called XREAD instead."
			}
			r.noAck = true
		default:
			return r, errSyntax
		}
	}
	switch {
	case r.keys == nil:
		return r, errSyntax
	case grouped && !r.named:
		return r, "ERR Missing GROUP option for XREADGROUP"
	}
	return r, ""
}

// streamRead is XREAD and XREADGROUP. It replies with the streams that have entries to return.
func streamRead(grouped bool) func(s *Space, args [][]byte) Reply {
	return func(s *Space, args [][]byte) Reply {
		r, errText := parseXreadOptions(args, grouped)
		if errText != "" {
			return failure(errText)
		}
		if !s.Has(r.keys...) {
			return failure(s.lack())
		}
		r.from, r.fresh = make([]streamID, len(r.keys)), make([]bool, len(r.keys))
		for i, key := range r.keys {
			if reply := s.On(key, func(c *Call) { r.look(c, i) }); reply.Form == Error {
				return reply
			}
		}
		if r.tooLarge(s) {
			return failure(ErrReplyTooLarge)
		}
		n, streams := 0, []byte(nil)
		for i, key := range r.keys {
			s.On(key, func(c *Call) {
				b := appendBulk(appendTwo(streams), key)
				if r.grouped {
					b = r.give(c, i, b)
				} else {
					b = r.show(c, i, b)
				}
				if b != nil {
					streams = b
					n++
				}
			})
		}
		if n == 0 {
			return Reply{Form: Tree, Value: r.nothing()}
		}
		return Reply{Form: Tree, Value: append(appendMapOfTwo(nil, n), streams...)}
	}
}

// tooLarge reports whether the streams that the call names more than once would exceed MaxReply. Any other reply is no
// larger than its streams, and new entries are delivered to a group only once.
func (r *xreadOptions) tooLarge(s *Space) bool {
	if len(r.keys) == 1 {
		return false
	}
	seen, size := make(map[string]bool, len(r.keys)), 0
	for i, key := range r.keys {
		if seen[string(key)] && !r.fresh[i] {
			s.On(key, func(c *Call) { size += r.measure(c, i) })
			if size > MaxReply {
				return true
			}
		}
		seen[string(key)] = true
	}
	return false
}

// measure returns the size of what show or appendHistory appends for the i-th stream.
func (r *xreadOptions) measure(c *Call, i int) (size int) {
	s, ok := c.stream(true)
	from, more := r.from[i].next()
	if !ok || !more {
		return 0
	}
	n := int64(0)
	add := func(found ...entry) bool {
		n, size = n+1, size+max(entriesSize(found...), maxArrayHeader)
		return n != r.most
	}
	if !r.grouped {
		s.between(from, lastStreamID, false)(func(x entry) bool { return add(x) })
		return size
	}
	g, _ := s.group(r.group)
	for p := range g.pendingOf(r.consumer, from, lastStreamID) {
		if !add(s.find(p.id)...) {
			break
		}
	}
	return size
}

// look determines where to start reading the i-th stream, or replies with an error.
func (r *xreadOptions) look(c *Call, i int) {
	id := r.ids[i]
	if r.woken && !r.grouped && c.lacksStream() {
		return // XREAD keeps waiting
	}
	s, ok := c.stream(true)
	if !ok {
		return
	}
	if r.grouped {
		if _, ok := s.group(r.group); !ok {
			c.failNoKeyOrGroup(r.group)
			c.Reply.Err += " in XREADGROUP with GROUP option"
			return
		}
	}
	switch string(id) {
	case "$", "+":
		if r.grouped {
			c.fail("ERR The " + string(id) + " ID is meaningless in the context of XREADGROUP: you want to read the " +
				"history of this consumer by specifying a proper ID, or use the > ID to get new messages. The " +
				string(id) + " ID would just return an empty result set.")
		} else if id[0] == '$' {
			r.from[i] = s.last
		} else if last, ok := s.edge(true); ok {
			r.from[i], _ = last.id.previous()
		}
	case ">":
		r.fresh[i] = true
		if !r.grouped {
			c.fail("ERR The > ID can be specified only when calling XREADGROUP using the GROUP <group> " +
				"<consumer> option.")
		}
	default:
		if r.from[i], ok = parseStreamID(id, 0); !ok {
			c.fail(errStreamID)
		}
		r.fresh[i] = r.grouped && r.from[i] == lastStreamID
	}
}

// lacksStream reports whether the key holds no stream.
func (c *Call) lacksStream() bool {
	v := c.shown()
	return v == nil || v.Kind != causal.KindStream
}

// show appends the entries after the start ID. It returns nil if there are none.
func (r *xreadOptions) show(c *Call, i int, b []byte) []byte {
	s, ok := c.stream(true)
	from, more := r.from[i].next()
	if !ok || !more {
		return nil
	}
	var list []entry
	for x := range s.between(from, lastStreamID, false) {
		if list = append(list, x); int64(len(list)) == r.most {
			break
		}
	}
	if len(list) == 0 {
		return nil
	}
	return appendEntries(b, list)
}

// give delivers and appends entries for the consumer: those new to the group, or its own pending ones. It returns nil
// if nothing is new.
func (r *xreadOptions) give(c *Call, i int, b []byte) []byte {
	s, ok := c.stream(true)
	if !ok {
		return nil
	}
	g, _ := s.group(r.group)
	if !r.fresh[i] {
		g.touch(r.consumer, false)
		b = r.appendHistory(g, r.from[i], b)
		g.keep()
		s.close()
		return b
	}
	list := g.fresh(r.most)
	if len(list) == 0 {
		g.searched(nil, r.most)
		// A blocked client also looks again without a cause. A write would undo a concurrent deletion of its group.
		if _, exists := g.consumer(r.consumer); exists && r.woken {
			return nil
		}
		if g.polled(r.consumer) {
			s.close()
		}
		return nil
	}
	g.touch(r.consumer, !r.noAck)
	e := s.extent()
	for _, x := range list {
		g.give(x, &e)
		if !r.noAck {
			g.assign(pending{id: x.id, consumer: r.consumer, at: c.Wall(), times: 1})
		}
	}
	g.searched(list, r.most)
	g.keep()
	s.close()
	return appendEntries(b, list)
}

// appendHistory appends the consumer's pending entries after an ID. For a deleted entry it appends only the ID.
func (r *xreadOptions) appendHistory(g *group, behind streamID, b []byte) []byte {
	var own []pending
	if from, ok := behind.next(); ok {
		own = firstPending(g.pendingOf(r.consumer, from, lastStreamID), r.most)
	}
	n, entries := 0, []byte(nil)
	for _, p := range own {
		found := g.s.find(p.id)
		if len(found) == 0 {
			entries = appendNullArray(appendBulk(appendArray(entries, 2), p.id.text()))
			n++
			continue
		}
		p.at, p.times = g.s.call.Wall(), p.times+1
		g.assign(p)
		for _, x := range found {
			entries = appendEntry(entries, x)
			n++
		}
	}
	return append(appendArray(b, n), entries...)
}

// nothing returns the reply for when there is nothing to read. It carries notes, for Wait only, with the IDs that "$"
// resolved to.
func (r *xreadOptions) nothing() []byte {
	b := appendNullArray(nil)
	if r.block >= 0 && !r.grouped && !r.woken { // look has checked the IDs
		for i, id := range r.ids {
			if string(id) == "$" {
				id = r.from[i].text()
			}
			b = appendNote(b, id)
		}
	}
	return b
}

// waitsForStreams is for XREAD and XREADGROUP with BLOCK.
func waitsForStreams(grouped bool) func(args [][]byte, nothing []byte) Wait {
	return func(args [][]byte, nothing []byte) Wait {
		r, _ := parseXreadOptions(args, grouped)
		if r.block < 0 {
			return Wait{}
		}
		ids := r.ids
		if notes := notesOf(nothing); len(notes) == len(ids) {
			ids = notes
		}
		if r.most == math.MaxInt64 {
			r.most = defaultBlockedCount
		}
		again := [][]byte{resumedMarker}
		if grouped {
			again = append(again, []byte("group"), r.group, r.consumer)
		}
		if r.noAck {
			again = append(again, []byte("noack"))
		}
		again = append(again, []byte("count"), strconv.AppendInt(nil, r.most, 10), []byte("streams"))
		return Wait{
			Kind: causal.KindStream, Keys: r.keys, Timeout: r.block, Rivals: r.group,
			AllKeys: slices.Concat(again, r.keys, ids), again: oneStream(again, r.keys, ids, grouped),
		}
	}
}

// oneStream returns a function that makes the arguments for reading one of the streams. XREAD may name a stream
// several times with different IDs, but a blocked XREADGROUP has only ">".
func oneStream(options, keys, ids [][]byte, grouped bool) func(key []byte) [][]byte {
	var idsOf map[string][][]byte
	return func(key []byte) [][]byte {
		if idsOf == nil {
			idsOf = make(map[string][][]byte, len(keys))
			for i, k := range keys {
				idsOf[string(k)] = append(idsOf[string(k)], ids[i])
			}
		}
		own := idsOf[string(key)]
		if grouped {
			own = own[:1]
		}
		return slices.Concat(options, slices.Repeat([][]byte{key}, len(own)), own)
	}
}

// EachStream splits an XREADGROUP call, without the command name, into one call per stream.
func EachStream(args [][]byte) iter.Seq[[][]byte] {
	return func(yield func([][]byte) bool) {
		r, _ := parseXreadOptions(args, true)
		options := args[:len(args)-2*len(r.keys)]
		for i, key := range r.keys {
			if !yield(append(slices.Clip(options), key, r.ids[i])) {
				return
			}
		}
	}
}

// Streams combines the replies of the parts of a call.
type Streams struct {
	n    int
	tree []byte
}

// Add adds the reply of one part.
func (s *Streams) Add(reply []byte) {
	if !IsEmptyReply(Tree, reply) {
		s.n++
		s.tree = append(s.tree, reply[bytes.IndexByte(reply, '\n')+1:]...)
	}
}

// Full reports whether the parts so far have reached MaxReply.
func (s *Streams) Full() bool { return len(s.tree) > MaxReply }

// Reply returns the combined reply.
func (s *Streams) Reply() Reply {
	if s.n == 0 {
		return TimedOut
	}
	return Reply{Form: Tree, Value: append(appendMapOfTwo(nil, s.n), s.tree...)}
}
