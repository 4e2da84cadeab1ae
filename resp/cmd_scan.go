package resp

import (
	"strconv"

	"shoal/internal/types"
	"shoal/internal/wire"
	"shoal/ring"
)

// The commands that look for keys in the whole cluster, whichever node is asked. They see the keys of the selected
// database.

func scanCommands() []*Command {
	return []*Command{
		{Name: "scan", Arity: -2, Flags: FlagReadonly, Run: runScan},
		{Name: "keys", Arity: 2, Flags: FlagReadonly, Run: runKeys},
		{Name: "randomkey", Arity: 1, Flags: FlagReadonly, Run: runRandomKey},
	}
}

const maxScanCount = types.MaxScanCount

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
		page, res := databaseOf(c, c.strong).list(from, to, s.Limit())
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

func runKeys(_ *Server, c *Conn, args [][]byte, w *Writer) {
	databaseOf(c, c.strong).writeKeys(w, args[1])
}

func runRandomKey(_ *Server, c *Conn, _ [][]byte, w *Writer) {
	writeResult(w, new(databaseOf(c, c.strong).randomKey()))
}
