package types

import (
	"bytes"
	"math"
	"strconv"
)

const (
	errStreamID      = "ERR Invalid stream ID specified as stream command argument"
	errStreamZero    = "ERR The ID specified in XADD must be greater than 0-0"
	errStreamOld     = "ERR The ID specified in XADD is equal or smaller than the target stream top item"
	errStreamFull    = "ERR The stream has exhausted the last possible ID, unable to add more items"
	errStreamTrims   = "ERR syntax error, MAXLEN and MINID options at the same time are not compatible"
	errStreamLimit   = "ERR syntax error, LIMIT cannot be used without the special ~ option"
	errStreamNoTrim  = "ERR syntax error, XTRIM must be called with a trimming strategy"
	errStreamNoLimit = "ERR syntax error, LIMIT cannot be used without specifying a trimming strategy"
	errStreamMaxLen  = "ERR The MAXLEN argument must be >= 0."
	errStreamLimited = "ERR The LIMIT argument must be >= 0."
	errStreamAdded   = "ERR The entries_added specified in XSETID is smaller than the target stream length"
	errStreamSetID   = "ERR The ID specified in XSETID is smaller than the target stream top item"
)

// trimOptions describes what XADD and XTRIM remove: all but the newest entries, or those older than an ID. With "~",
// they remove whole runs of as many entries as Redis keeps in one node, and up to 100 runs at once.
type trimOptions struct {
	does  bool
	most  int64 // entries to keep, if older is not set
	older *streamID
	about bool
	run   int64 // entries that are removed together, with "~"
	limit int64 // entries removed at most, with "~"; 0: all

	limited bool // a limit was given
	create  bool // XADD creates a missing stream; false with NOMKSTREAM
}

// parseTrim parses the options of XTRIM, or those before XADD's ID, and returns the remaining arguments.
func (c *Call) parseTrim(args [][]byte, adds bool) (t trimOptions, rest [][]byte, ok bool) {
	t.create, t.run = true, DefaultSettings[StreamNodeEntries]
	if len(args) > 1 && bytes.Equal(args[0], nodeEntries) {
		t.run, _ = ParseInt(args[1])
		t.run, args = max(1, t.run), args[2:]
	}
	fail := func(text string) (trimOptions, [][]byte, bool) {
		c.fail(text)
		return t, nil, false
	}
	for ; len(args) > 0 && rest == nil; args = args[1:] {
		more := len(args) - 1
		byLength, byID := Is(args[0], "maxlen"), Is(args[0], "minid")
		switch {
		case adds && Is(args[0], "nomkstream"):
			t.create = false
		case (byLength || byID) && more > 0:
			if t.does && byLength != (t.older == nil) {
				return fail(errStreamTrims)
			}
			if t.does = true; more > 1 && (string(args[1]) == "~" || string(args[1]) == "=") {
				t.about = string(args[1]) == "~"
				args = args[1:]
			}
			args = args[1:]
			if byID {
				id, ok := parseStreamID(args[0], 0)
				if !ok {
					return fail(errStreamID)
				}
				t.older = &id
				continue
			}
			var ok bool
			if t.most, ok = ParseInt(args[0]); !ok {
				return fail(errNotInteger)
			} else if t.most < 0 {
				return fail(errStreamMaxLen)
			}
		case Is(args[0], "limit") && more > 0:
			args = args[1:]
			var ok bool
			if t.limit, ok = ParseInt(args[0]); !ok {
				return fail(errNotInteger)
			} else if t.limit < 0 {
				return fail(errStreamLimited)
			}
			t.limited = true
		case adds: // the id
			if _, ok := wantedID(args[0]); !ok {
				return fail(errStreamID)
			}
			rest = args
		default:
			return fail(errSyntax)
		}
	}
	switch {
	case t.limit > 0 && !t.does:
		return fail(errStreamNoLimit)
	case !t.does && !adds:
		return fail(errStreamNoTrim)
	case t.limited && !t.about:
		return fail(errStreamLimit)
	case !t.limited && t.about:
		t.limit = min(100*t.run, 1_000_000)
	}
	return t, rest, true
}

// nodeEntries, followed by a number, precedes the options of XADD and XTRIM if stream-node-max-entries is changed.
var nodeEntries = []byte("\x00node-entries")

// withNodeEntries is Command.WithSettings of XADD and XTRIM.
func withNodeEntries(s *Settings, args [][]byte) [][]byte {
	if s[StreamNodeEntries] == DefaultSettings[StreamNodeEntries] {
		return args
	}
	return append([][]byte{nodeEntries, strconv.AppendInt(nil, s[StreamNodeEntries], 10)}, args...)
}

// trim removes entries and returns how many.
func (s *stream) trim(t *trimOptions) (gone int64) {
	if !t.does || t.older == nil && int64(s.length()) <= t.most {
		return 0
	}
	most := int64(s.length()) - t.most
	if t.older != nil {
		most = math.MaxInt64
	}
	if t.limit > 0 {
		most = min(most, t.limit)
	}
	var old [][]byte
	for x := range s.between(streamID{}, lastStreamID, false) {
		if int64(len(old)) == most || t.older != nil && x.id.compare(*t.older) >= 0 {
			break
		}
		old = append(old, x.name)
	}
	if length := int64(s.length()); t.about && int64(len(old)) < length {
		before := s.added() - min(s.added(), uint64(length)) // entries removed earlier, if the counter is accurate
		begun := (before + uint64(len(old))) % uint64(t.run) // entries of an incomplete run, which stays
		old = old[:max(0, int64(len(old))-int64(begun))]
	}
	for _, name := range old {
		s.drop(name)
	}
	return int64(len(old))
}

// streamAdd is XADD key [NOMKSTREAM] [MAXLEN | MINID ...] id field value ...
func streamAdd(c *Call) {
	t, args, ok := c.parseTrim(c.Args, true)
	if !ok {
		return
	}
	if len(args) == 0 {
		c.failArity()
		return
	}
	want, ok := wantedID(args[0])
	switch {
	case !ok:
		c.fail(errStreamID)
		return
	case len(args) < 3 || len(args)%2 == 0:
		c.failArity()
		return
	case want == (wanted{}):
		c.fail(errStreamZero)
		return
	}
	// Only "*" is valid whatever the last ID is, and only "~" may leave entries that this replica lacks.
	s, ok := c.stream(!t.create || !want.anyMs || t.does && !t.about)
	if !ok || !t.create && !s.exists() {
		return
	}
	id, errText := want.after(s.last, uint64(c.Now))
	if errText != "" {
		c.ReadsState = true
		c.fail(errText)
		return
	}
	if want.anyMs || want.anySeq {
		id.seq = c.Lane.atLeast(id.seq)
	}
	s.given(s.actorID(), id)
	s.put(entryName(id, s.actorID()), encodeFields(args[1:]))
	gone := s.trim(&t)
	s.keep()
	c.event(StreamEvents, "xadd")
	if gone > 0 {
		c.event(StreamEvents, "xtrim")
	}
	c.bulk(id.text())
}

// wanted is the ID that XADD requests: "*", "ms-*", or an explicit one.
type wanted struct {
	id            streamID
	anyMs, anySeq bool
}

func wantedID(arg []byte) (w wanted, ok bool) {
	n := len(arg)
	switch {
	case string(arg) == "*":
		return wanted{anyMs: true}, true
	case n > 2 && string(arg[n-2:]) == "-*":
		w.anySeq = true
		w.id.ms, ok = parseUint(arg[:n-2])
		return w, ok
	}
	w.id, ok = parseStreamID(arg, 0)
	return w, ok
}

// after returns the ID that Redis would issue, given the last one issued.
func (w wanted) after(last streamID, now uint64) (id streamID, errText string) {
	if last == lastStreamID {
		return id, errStreamFull
	}
	switch id = w.id; {
	case w.anyMs && now > last.ms:
		return streamID{ms: now}, ""
	case w.anyMs:
		id, _ = last.next()
		return id, ""
	case w.anySeq && id.ms == last.ms && last.seq < math.MaxUint64:
		id.seq = last.seq + 1
	case w.anySeq && id.ms == 0:
		id.seq = 1
	}
	if id.compare(last) <= 0 {
		return id, errStreamOld
	}
	return id, ""
}

// streamTrim is XTRIM key MAXLEN | MINID [= | ~] threshold [LIMIT count].
func streamTrim(c *Call) {
	t, _, ok := c.parseTrim(c.Args, false)
	if !ok {
		return
	}
	s, ok := c.stream(true)
	if !ok {
		return
	}
	gone := s.trim(&t)
	if gone > 0 {
		s.close()
		c.event(StreamEvents, "xtrim")
	}
	c.int(gone)
}

// streamDelete is XDEL key id ...
func streamDelete(c *Call) {
	s, ok := c.stream(true)
	if !ok {
		return
	}
	if c.int(0); !s.exists() {
		return
	}
	ids := make([]streamID, len(c.Args))
	for i, arg := range c.Args {
		if ids[i], ok = parseStreamID(arg, 0); !ok {
			c.fail(errStreamID)
			return
		}
	}
	gone := int64(0)
	for _, id := range ids {
		found := s.find(id)
		for _, x := range found {
			s.drop(x.name)
		}
		if len(found) > 0 {
			gone++
			if id.compare(s.deleted) > 0 {
				s.deleted = id
			}
		}
	}
	if gone > 0 {
		s.keep()
		c.event(StreamEvents, "xdel")
	}
	c.int(gone)
}

// streamSetID is XSETID key last-id [ENTRIESADDED n MAXDELETEDID id].
func streamSetID(c *Call) {
	last, ok := parseStreamID(c.Args[0], 0)
	if !ok {
		c.fail(errStreamID)
		return
	}
	added, deleted := int64(-1), (*streamID)(nil)
	for args := c.Args[1:]; len(args) > 0; args = args[2:] {
		switch {
		case len(args) > 1 && Is(args[0], "entriesadded"):
			if added, ok = ParseInt(args[1]); !ok {
				c.fail(errNotInteger)
				return
			} else if added < 0 {
				c.fail("ERR entries_added must be positive")
				return
			}
		case len(args) > 1 && Is(args[0], "maxdeletedid"):
			id, ok := parseStreamID(args[1], 0)
			if !ok {
				c.fail(errStreamID)
				return
			} else if id.compare(last) > 0 {
				c.fail("ERR The ID specified in XSETID is smaller than the provided max_deleted_entry_id")
				return
			}
			deleted = &id
		default:
			c.fail(errSyntax)
			return
		}
	}
	s, ok := c.stream(true)
	switch {
	case !ok:
		return
	case !s.exists():
		c.fail(errNoKey)
		return
	}
	if newest, some := s.edge(true); some {
		switch {
		case last.compare(newest.id) < 0:
			c.fail(errStreamSetID)
			return
		case added >= 0 && int64(s.length()) > added:
			c.fail(errStreamAdded)
			return
		}
	}
	if s.last = last; added >= 0 {
		s.recount(uint64(added))
	}
	if deleted != nil && *deleted != (streamID{}) {
		s.deleted = *deleted
	}
	s.keep()
	c.event(StreamEvents, "xsetid")
	c.Reply.Form = OK
}
