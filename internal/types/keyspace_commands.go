package types

import (
	"encoding/binary"

	"shoal/ring"
)

// KeyLister runs SCAN, KEYS, DBSIZE, RANDOMKEY and FLUSHDB on a Space.
type KeyLister struct {
	Space *Space
	Seed  uint64                  // of RANDOMKEY, which advances it
	Stop  func() (errText string) // is called before each page of keys, and ends the command with an error

	Flushed bool // FLUSHDB has run
}

const errSpreadKeys = "ERR the keys of database 0 are on many nodes, so an atomic script cannot list them: list " +
	"them before any command but DEL, put the script's hash tag in the pattern, or use one of databases 1 to 15"

const (
	// maxScanPages bounds how many pages of deleted keys one SCAN skips, when it has made progress. Each page is twice
	// as long as the previous one, up to the store's limit.
	maxScanPages = 10
	// randomKeyChoices is among how many consecutive keys RANDOMKEY chooses, which evens out the gaps between them.
	randomKeyChoices = 16
)

// Run runs a call that has its command's arity.
func (l *KeyLister) Run(command [][]byte) Reply {
	switch name := command[0]; {
	case Is(name, "scan") && len(command) > 1:
		return l.scan(command)
	case Is(name, "keys") && len(command) > 1:
		return l.keys(command)
	case Is(name, "dbsize"):
		return l.dbSize()
	case Is(name, "randomkey"):
		return l.randomKey()
	case Is(name, "flushdb"):
		return l.flushDB(command)
	}
	return failure(errNotHere)
}

// checkScope returns an error unless the Space has all keys that match a scan.
func (l *KeyLister) checkScope(scan *KeyScan) (errText string) {
	s := l.Space
	if slot, ok := scan.Slot(s.database); s.slot == AnySlot || ok && slot == s.slot {
		return ""
	}
	return errSpreadKeys
}

func (l *KeyLister) scan(command [][]byte) Reply {
	scan, errText := ParseKeyScan(command[1:])
	if errText == "" {
		errText = l.checkScope(&scan)
	}
	if errText != "" {
		return failure(errText)
	}
	var found []ListedKey
	first, _ := l.Space.cursors()
	from := max(scan.From, first)
	next := from
	for pages, rows := 1, scan.Limit(); next < ring.CursorEnd; pages, rows = pages+1, min(2*rows, MaxScanCount) {
		page, errText := l.Space.ListKeys(next, rows)
		if errText != "" {
			return failure(errText)
		}
		found, next = append(found, page.Keys...), page.Next
		stop := next
		if len(found) > scan.Limit() {
			stop = found[scan.Limit()].At
		}
		end := max(RoundCursor(stop), RoundCursor(from)+CursorStep) // the cursor advances, even past more keys
		if stop < ring.CursorEnd && end <= next && (len(found) >= scan.Limit() || pages >= maxScanPages) {
			next = end
			break
		}
	}
	var names [][]byte
	for _, k := range found {
		if k.At < next && scan.MatchesName(k.Name) && scan.MatchesType(NameOf(k.Kind)) {
			names = append(names, notNil(k.Name))
		}
	}
	return ScanReply(next%ring.CursorEnd, names)
}

// eachPage passes the keys to visit, a page at a time from a cursor on, until visit returns false. It returns an error
// text or "".
func (l *KeyLister) eachPage(from ring.Cursor, limit int, visit func(keys []ListedKey) bool) string {
	for from < ring.CursorEnd {
		if errText := l.Stop(); errText != "" {
			return errText
		}
		page, errText := l.Space.ListKeys(from, limit)
		if errText != "" || !visit(page.Keys) {
			return errText
		}
		from = page.Next
	}
	return ""
}

func (l *KeyLister) keys(command [][]byte) Reply {
	scan := KeyScan{Pattern: notNil(command[1])}
	if errText := l.checkScope(&scan); errText != "" {
		return failure(errText)
	}
	var names [][]byte
	size := 0
	if errText := l.eachPage(0, MaxScanCount, func(keys []ListedKey) bool {
		for _, k := range keys {
			if scan.MatchesName(k.Name) {
				names, size = append(names, notNil(k.Name)), size+len(k.Name)
			}
		}
		return size <= MaxReply // otherwise BulkList fails
	}); errText != "" {
		return failure(errText)
	}
	return BulkList(names)
}

func (l *KeyLister) dbSize() Reply {
	if errText := l.checkScope(&KeyScan{}); errText != "" {
		return failure(errText)
	}
	n, errText := l.Space.CountKeys()
	if errText != "" {
		return failure(errText)
	}
	return Reply{Form: Int, Int: n}
}

// random returns the next 32 bits of a linear congruential generator.
func (l *KeyLister) random() uint64 {
	l.Seed = l.Seed*6364136223846793005 + 1442695040888963407
	return l.Seed >> 32
}

// randomKey chooses among the keys that follow a random cursor, wrapping around at the end.
func (l *KeyLister) randomKey() Reply {
	if errText := l.checkScope(&KeyScan{}); errText != "" {
		return failure(errText)
	}
	var choices []ListedKey
	collect := func(keys []ListedKey) bool {
		choices = append(choices, keys...)
		return len(choices) == 0
	}
	first, end := l.Space.cursors()
	start := first + ring.Cursor(l.random()<<32|l.random())%(end-first)
	errText := l.eachPage(start, randomKeyChoices, collect)
	if errText == "" && len(choices) == 0 {
		errText = l.eachPage(0, randomKeyChoices, collect)
	}
	switch {
	case errText != "":
		return failure(errText)
	case len(choices) == 0:
		return Reply{}
	}
	return Reply{Form: Bulk, Value: choices[l.random()%uint64(len(choices))].Name}
}

func (l *KeyLister) flushDB(command [][]byte) Reply {
	if len(command) > 2 || len(command) == 2 && !Is(command[1], "async") && !Is(command[1], "sync") {
		return failure(errSyntax)
	}
	if errText := l.checkScope(&KeyScan{}); errText != "" {
		return failure(errText)
	}
	if l.Space.refusesWrite(Drop) {
		return failure(ErrImporting)
	}
	reply := Reply{Form: OK}
	l.Flushed, l.Space.Flushed = true, true
	if errText := l.eachPage(0, MaxScanCount, func(keys []ListedKey) bool {
		for i := 0; i < len(keys) && reply.Form == OK; i++ {
			reply = l.Space.Drop(keys[i].Name)
		}
		return reply.Form == OK
	}); errText != "" {
		return failure(errText)
	}
	return reply
}

// The operations that run a KeyLister, for a strong database. Clients cannot call them directly.
const (
	listKeys  Code = 470
	flushKeys      = 471 | Writes
)

var keyListerCommands = []*Command{
	{Name: "list-keys", Code: listKeys, Arity: -3, Flags: LargeReply | Random, Across: runKeyLister},
	{Name: "flush-keys", Code: flushKeys, Arity: -3, Across: runKeyLister},
}

// KeyListerOp returns the operation that runs a call of a KeyLister's command, given with its built-in name. It can be
// part of a Group. Its key may be any key of the database.
func KeyListerOp(name string, args [][]byte, seed uint64) (Code, [][]byte) {
	args = append([][]byte{binary.BigEndian.AppendUint64(nil, seed), []byte(name)}, args...)
	if name == "flushdb" {
		return flushKeys, args
	}
	return listKeys, args
}

// hurriedPages is how many pages of keys a command may list while other clients wait for it.
const hurriedPages = 2

func runKeyLister(s *Space, args [][]byte) Reply {
	if len(args) < 2 || len(args[0]) != 8 || Is(args[1], "flushdb") != s.code.Write() {
		return failure(errNotHere)
	}
	pages := 0
	l := KeyLister{Space: s, Seed: binary.BigEndian.Uint64(args[0]), Stop: func() string {
		pages++
		if s.Hurried && pages > hurriedPages {
			return ErrLongScript
		}
		return ""
	}}
	reply := l.Run(args[1:])
	if reply.Err == ErrLongScript {
		s.Abandon(ErrLongScript)
	}
	return reply
}
