package types

import (
	"bytes"
	"math"
	"slices"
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

	policy referencePolicy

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
		case t.policy == "" && policyOf(args[0]) != "":
			t.policy = policyOf(args[0])
		case (byLength || byID) && more > 0:
			if t.does && byLength != (t.older == nil) {
				return fail(errStreamTrims)
			}
			t.does = true
			if more > 1 && (string(args[1]) == "~" || string(args[1]) == "=") {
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

// excess returns how many entries to remove from a stream.
func (t *trimOptions) excess(s *stream) int64 {
	length := int64(s.length())
	n := max(0, length-t.most)
	if t.older != nil {
		n = int64(s.count([]byte{streamEntry}, entryName(*t.older, 0)))
	}
	limited := t.limit > 0 && n > t.limit
	if limited {
		n = t.limit
	}
	if t.about && n < length && (limited || !t.policy.concernsGroups()) { // otherwise Redis 8 trims within a run
		before := s.added() - min(s.added(), uint64(length)) // entries removed earlier, if the counter is accurate
		begun := (before + uint64(n)) % uint64(t.run)        // entries of an incomplete run, which stays
		n = max(0, n-int64(begun))
	}
	return n
}

// trim removes entries and returns how many.
func (s *stream) trim(t *trimOptions) (gone int64) {
	if !t.does {
		return 0
	}
	if gone = t.excess(s); gone == 0 {
		return 0
	}
	var groups []*group
	if t.policy.concernsGroups() {
		groups = s.groups()
	}
	end := lastStreamID
	if t.older != nil {
		end, _ = t.older.previous()
	}
	if t.policy == onlyAcknowledged {
		end = deliveredUpTo(groups, end)
	}
	old := make([][]byte, 0, gone)
	for x := range s.between(streamID{}, end, false) {
		if t.policy == onlyAcknowledged && needed(groups, x.id, x) {
			continue
		}
		if old = append(old, x.name); len(old) == cap(old) {
			break
		}
	}
	for _, name := range slices.Backward(old) { // a leaf of the tree loses its last entry without being copied
		s.dropEntry(name)
		if t.policy == deleteReferences {
			releaseInAll(groups, entryOf(name, nil).id)
		}
	}
	return int64(len(old))
}

// addOptions holds the arguments of XADD.
type addOptions struct {
	trimOptions
	want   wanted
	fields [][]byte
}

func parseAdd(c *Call) (a addOptions, ok bool) {
	var args [][]byte
	if a.trimOptions, args, ok = c.parseTrim(c.Args, true); !ok {
		return a, false
	}
	if len(args) < 3 || len(args)%2 == 0 {
		c.failArity()
		return a, false
	}
	a.want, _ = wantedID(args[0]) // parseTrim has checked it
	a.fields = args[1:]
	if a.want == (wanted{}) {
		c.fail(errStreamZero)
		return a, false
	}
	// Only "*" is valid whatever the last ID is, and only "~" may leave entries that this replica lacks. The
	// groups of a stale replica must not decide what is trimmed.
	exact := !a.about || a.policy == deleteReferences || a.policy == onlyAcknowledged
	c.ReadsState = c.ReadsState || !a.create || !a.want.anyMs || a.does && exact
	return a, true
}

// streamAdd is XADD key [NOMKSTREAM] [MAXLEN | MINID ...] id field value ...
//
// On a large stream it also runs the XADDs that follow in its chain, so that the head is written once for all of them.
func streamAdd(c *Call) {
	a, ok := parseAdd(c)
	if !ok {
		return
	}
	s, ok := c.stream(false)
	if !ok || !a.create && !s.exists() {
		return
	}
	s.addEntry(&a)
	for s.large && nextInChain(c) {
		if a, ok = parseAdd(c); ok {
			s.addEntry(&a)
		}
	}
	if s.changed {
		s.keep()
	}
}

// addEntry adds the entry of one XADD, trims the stream and replies.
func (s *stream) addEntry(a *addOptions) {
	c := s.call
	id, errText := a.want.after(s.last, uint64(c.Wall()))
	if errText != "" {
		c.ReadsState = true
		c.fail(errText)
		return
	}
	if a.want.anyMs || a.want.anySeq {
		id.seq = c.Lane.atLeast(id.seq)
	}
	s.given(s.actorID(), id)
	s.putEntry(entryName(id, s.actorID()), encodeFields(a.fields))
	c.event(StreamEvents, "xadd")
	if s.trim(&a.trimOptions) > 0 {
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
	case last.compare(s.deleted) < 0:
		c.fail("ERR The ID specified in XSETID is smaller than current max_deleted_entry_id")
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
	s.last = last
	if added >= 0 {
		s.recount(uint64(added))
	}
	if deleted != nil && *deleted != (streamID{}) {
		s.deleted = *deleted
	}
	s.keep()
	c.event(StreamEvents, "xsetid")
	c.Reply.Form = OK
}
