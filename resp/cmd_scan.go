package resp

import (
	"bytes"
	"math/rand/v2"
	"slices"
	"strconv"

	"shoal/internal/types"
	"shoal/internal/wire"
	"shoal/ring"
)

// The commands that look for keys in the whole cluster, whichever node is asked. They see those of their database.

func scanCommands() []*Command {
	return []*Command{
		{Name: "scan", Arity: -2, Flags: FlagReadonly, Run: runScan},
		{Name: "keys", Arity: 2, Flags: FlagReadonly, Run: runKeys},
		{Name: "randomkey", Arity: 1, Flags: FlagReadonly, Run: runRandomKey},
	}
}

const (
	defaultScanCount = 10     // keys that SCAN examines without COUNT
	maxScanCount     = 10_000 // upper bound of COUNT
	randomTries      = 10     // sampled keys may be removed before they are checked
)

// scanFilter holds the MATCH and TYPE options of SCAN.
type scanFilter struct {
	pattern []byte // nil: any
	kind    []byte // in TYPE's words; nil: any
}

// rangeOf returns the range of cursors in which matching keys of a database can be.
func (s *scanFilter) rangeOf(db int) (from, to ring.Cursor) {
	if db > 0 {
		slot := ring.SlotOfDatabase(db)
		return ring.CursorAt(slot), ring.CursorAt(slot + 1)
	}
	if s.pattern != nil {
		if slot, ok := slotOfPattern(s.pattern); ok {
			return ring.CursorAt(slot), ring.CursorAt(slot + 1)
		}
	}
	return 0, ring.CursorEnd
}

// runScan replies with a cursor and keys. The cursor is a position in the order of all keys. It is valid on every node,
// so no node keeps state for a scan.
func runScan(_ *Server, c *Conn, args [][]byte, w *Writer) {
	cursor, ok := parseCursor(args[1])
	if !ok {
		w.Error(errCursor)
		return
	}
	s, count, errText := scanOptions(args[2:])
	if errText != "" {
		w.Error(errText)
		return
	}
	from, to := s.rangeOf(c.DB())
	next := ring.Cursor(0)
	var names [][]byte
	if from = max(from, cursor); from < to {
		page, res := listKeys(c, from, to, count)
		if writeFailure(w, res) {
			return
		}
		if names, res = filterKeys(c, &s, page.Keys); writeFailure(w, res) {
			return
		}
		if page.Next < to {
			next = max(page.Next, 1) // 0 would end the scan, and no key is at 0
		}
	}
	w.Array(2)
	w.BulkString(strconv.FormatUint(uint64(next), 10))
	w.Array(len(names))
	for _, name := range names {
		w.Bulk(name)
	}
}

// parseCursor reads a cursor as Redis does, as far as there are such cursors.
func parseCursor(b []byte) (ring.Cursor, bool) {
	n, err := strconv.ParseUint(string(clip(b, 20)), 10, 64)
	return ring.Cursor(n), err == nil && n < uint64(ring.CursorEnd)
}

func scanOptions(args [][]byte) (s scanFilter, count int, errText string) {
	count = defaultScanCount
	for ; len(args) > 0; args = args[2:] {
		switch {
		case len(args) == 1:
			return s, 0, errSyntax
		case types.Is(args[0], "match"):
			s.pattern = args[1]
		case types.Is(args[0], "type"):
			s.kind = args[1]
		case types.Is(args[0], "count"):
			n, ok := types.ParseInt(args[1])
			if !ok {
				return s, 0, errNotInteger
			}
			if n < 1 {
				return s, 0, errSyntax
			}
			count = int(min(n, maxScanCount))
		default:
			return s, 0, errSyntax
		}
	}
	return s, count, ""
}

// listKeys is Backend.List restricted to the selected database. It skips up to maxScanCount keys of other databases
// that share the slot.
func listKeys(c *Conn, from, to ring.Cursor, count int) (page Page, res wire.Result) {
	db, passed := c.DB(), 0
	others := func(k Key) bool { is, _ := ring.DatabaseOf(k.Name); return is != db }
	page.Next = from
	for end := to; ; {
		more, res := c.backend.List(page.Next, end, count)
		if res.Status != wire.OK {
			if page.Next > from { // return the keys so far; the next call reports the error
				res = wire.Result{}
			}
			return page, res
		}
		found, waits := len(more.Keys), more.Next == page.Next
		own := slices.DeleteFunc(more.Keys, others)
		page.Keys, page.Next = append(page.Keys, own...), more.Next
		passed += found - len(own)
		if found == len(own) || waits || page.Next >= to || len(page.Keys) >= count || passed >= maxScanCount {
			return page, res
		}
		count, end = maxScanCount, min(to, ring.CursorAt(page.Next.Slot()+1))
	}
}

// filterKeys returns the names of the matching keys, without the database prefix. It reads the keys on which the
// replicas disagreed.
func filterKeys(c *Conn, s *scanFilter, keys []Key) (names [][]byte, failed wire.Result) {
	var unsure []wire.Op
	for i := range keys {
		k := &keys[i]
		_, name := ring.DatabaseOf(k.Name)
		switch {
		case s.pattern != nil && !types.Match(s.pattern, name):
		case !k.Sure:
			unsure = append(unsure, wire.Op{Code: typeCode, Key: k.Name})
		case s.kind == nil || types.Is(s.kind, k.Type):
			names = append(names, name)
		}
	}
	for len(unsure) > 0 {
		some := unsure[:min(len(unsure), batchOps)]
		res := make([]wire.Result, len(some))
		c.exec(some, res)
		for i := range res {
			if res[i].Status != wire.OK {
				return nil, res[i]
			}
			if kind := string(res[i].Value); kind != "none" && (s.kind == nil || types.Is(s.kind, kind)) {
				_, name := ring.DatabaseOf(some[i].Key)
				names = append(names, name)
			}
		}
		unsure = unsure[len(some):]
	}
	return names, wire.Result{}
}

var typeCode = types.Named("type")

// runKeys collects all matching keys before it replies, because the reply begins with their number.
func runKeys(_ *Server, c *Conn, args [][]byte, w *Writer) {
	s := scanFilter{pattern: args[1]}
	var names [][]byte
	before := c.memory.batch
	defer func() { c.memory.batch = before; c.memory.settle() }()
	for from, to := s.rangeOf(c.DB()); from < to; {
		page, res := listKeys(c, from, to, maxScanCount)
		if writeFailure(w, res) {
			return
		}
		found, res := filterKeys(c, &s, page.Keys)
		if writeFailure(w, res) {
			return
		}
		names, from = append(names, found...), page.Next
		for _, name := range found {
			c.memory.batch += len(name) + sliceBytes
		}
		switch {
		case c.memory.batch > maxReplyBytes:
			w.Error("ERR the reply of 'keys' is larger than 256 MiB: use SCAN")
			return
		case !c.reserveMemory():
			w.Error(errClientMemory)
			return
		case c.w.Err() != nil:
			return
		}
	}
	w.Array(len(names))
	for _, name := range names {
		w.Bulk(name)
	}
}

const sliceBytes = 24 // of a slice's header

// runRandomKey replies with a key of the selected database, or null if it is empty.
func runRandomKey(_ *Server, c *Conn, _ [][]byte, w *Writer) {
	answered := func(page Page, res wire.Result) bool {
		var names [][]byte
		if res.Status == wire.OK {
			others := func(k Key) bool { db, _ := ring.DatabaseOf(k.Name); return db != c.DB() }
			names, res = filterKeys(c, &scanFilter{}, slices.DeleteFunc(page.Keys, others))
		}
		if !writeFailure(w, res) && len(names) > 0 {
			w.Bulk(names[rand.IntN(len(names))])
		}
		return res.Status != wire.OK || len(names) > 0
	}
	for range randomTries {
		page, res := c.backend.Sample(c.DB())
		none := len(page.Keys) == 0
		if answered(page, res) {
			return
		} else if none {
			w.Null()
			return
		}
	}
	for from, to := (&scanFilter{}).rangeOf(c.DB()); from < to; { // few keys among many of other databases
		page, res := listKeys(c, from, to, defaultScanCount)
		from = page.Next
		if answered(page, res) {
			return
		}
	}
	w.Null()
}

// slotOfPattern returns the slot of all keys that match a pattern, if there is only one: the pattern has no wildcard,
// or a complete hash tag before the first.
func slotOfPattern(pattern []byte) (slot ring.Slot, ok bool) {
	i := bytes.IndexAny(pattern, `*?[\`)
	if i < 0 {
		return ring.SlotOf(pattern), true
	}
	return ring.SlotOfAll(pattern[:i])
}
