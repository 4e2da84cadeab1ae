package resp

import (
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
	maxScanCount = types.MaxScanCount
	randomTries  = 10 // sampled keys may be removed before they are checked
)

// scanRange returns the range of cursors in which matching keys of a database can be.
func scanRange(s *types.KeyScan, db int) (from, to ring.Cursor) {
	if slot, ok := s.Slot(db); ok {
		return ring.CursorAt(slot), ring.CursorAt(slot + 1)
	}
	return 0, ring.CursorEnd
}

// runScan replies with a cursor and keys. The cursor is a position in the order of all keys. It is valid on every node,
// so no node keeps state for a scan.
func runScan(_ *Server, c *Conn, args [][]byte, w *Writer) {
	s, errText := types.ParseKeyScan(args[1:])
	if errText != "" {
		w.Error(errText)
		return
	}
	from, to := scanRange(&s, c.DB())
	next := ring.Cursor(0)
	var names [][]byte
	if from = max(from, s.From); from < to {
		page, res := listKeys(c, from, to, s.Limit())
		if writeFailure(w, res) {
			return
		}
		if page.Next < to {
			page = roundPage(page, from)
			next = max(page.Next, 1) // 0 would end the scan, and no key is at 0
		}
		if names, res = filterKeys(c, &s, page.Keys); writeFailure(w, res) {
			return
		}
	}
	w.Array(2)
	w.BulkString(strconv.FormatUint(uint64(next), 10))
	w.Array(len(names))
	for _, name := range names {
		w.Bulk(name)
	}
}

// roundPage shortens a page that began at from, so that it ends at a multiple of types.CursorStep. It leaves the page
// alone if the scan would then make no progress.
func roundPage(page Page, from ring.Cursor) Page {
	end := types.RoundCursor(page.Next)
	if end <= from {
		return page
	}
	for page.Next = end; len(page.Keys) > 0; page.Keys = page.Keys[:len(page.Keys)-1] {
		if last := page.Keys[len(page.Keys)-1].Name; ring.CursorOf(ring.SlotOf(last), last) < end {
			break
		}
	}
	return page
}

// listKeys is Backend.List restricted to the selected database. It skips up to maxScanCount keys of other databases
// that share the slot.
func listKeys(c *Conn, from, to ring.Cursor, count int) (page Page, res wire.Result) {
	if c.inStrongDB() {
		return listStrongKeys(c, from, to, count)
	}
	db, passed := c.DB(), 0
	others := func(k Key) bool { is, _ := ring.DatabaseOf(k.Name); return is != db }
	page.Next = from
	for end := to; ; {
		more, res := keyspaceOf(c, ring.OneDatabase(c.DB())).List(page.Next, end, count)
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
func filterKeys(c *Conn, s *types.KeyScan, keys []Key) (names [][]byte, failed wire.Result) {
	var unsure []wire.Op
	for i := range keys {
		k := &keys[i]
		_, name := ring.DatabaseOf(k.Name)
		switch {
		case !s.MatchesName(name):
		case !k.Sure:
			unsure = append(unsure, wire.Op{Code: typeCode, Key: k.Name})
		case s.MatchesType(k.Type):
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
			if kind := string(res[i].Value); kind != "none" && s.MatchesType(kind) {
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
	if c.inStrongDB() {
		writeResult(w, new(c.execOne(listingOp(c, "keys", args))))
		return
	}
	s := types.KeyScan{Pattern: args[1]}
	var names [][]byte
	before := c.memory.batch
	defer func() { c.memory.batch = before; c.memory.settle() }()
	for from, to := scanRange(&s, c.DB()); from < to; {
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
	if c.inStrongDB() {
		r := execOnDatabase(c, wire.OpRandomKey)
		_, r.Value = ring.DatabaseOf(r.Value)
		writeResult(w, &r)
		return
	}
	var all types.KeyScan
	answered := func(page Page, res wire.Result) bool {
		var names [][]byte
		if res.Status == wire.OK {
			others := func(k Key) bool { db, _ := ring.DatabaseOf(k.Name); return db != c.DB() }
			names, res = filterKeys(c, &all, slices.DeleteFunc(page.Keys, others))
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
	for from, to := scanRange(&all, c.DB()); from < to; { // few keys among many of other databases
		page, res := listKeys(c, from, to, all.Limit())
		from = page.Next
		if answered(page, res) {
			return
		}
	}
	w.Null()
}
