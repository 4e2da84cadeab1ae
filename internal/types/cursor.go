package types

import (
	"bytes"
	"math"
	"strconv"

	"shoal/ring"
)

// A cursor of SCAN, HSCAN, SSCAN or ZSCAN is a position below 2^53, so it has up to 16 digits. Lua prints numbers with
// 14 significant digits, and longer ones with an exponent. The cursors that clients receive are therefore multiples of
// CursorStep, and are also accepted in Lua's notation. Any other position is a valid cursor too.
const CursorStep = 100

const minExponentCursor = 1e14 // Lua prints smaller integers without an exponent

// ParseCursor parses a cursor, such as 1234567890123400 or 1.2345678901234e+15.
func ParseCursor(arg []byte) (cursor uint64, ok bool) {
	if len(arg) > maxIntLen {
		return 0, false
	}
	if cursor, err := strconv.ParseUint(string(arg), 10, 64); err == nil {
		return cursor, true
	}
	f, err := strconv.ParseFloat(string(arg), 64)
	if err != nil || !bytes.Contains(arg, []byte("e+1")) || f < minExponentCursor || f >= 1<<53 || f != math.Trunc(f) {
		return 0, false
	}
	return uint64(f), true
}

// ErrCursor is Redis's error for a cursor that is not a number.
const ErrCursor = "ERR invalid cursor"

// MaxScanCount is the upper bound of SCAN's COUNT.
const MaxScanCount = 10_000

// KeyScan is a call of SCAN or KEYS.
type KeyScan struct {
	From    ring.Cursor
	Pattern []byte // nil: any name
	Type    []byte // as TYPE reports it; nil: any type
	Count   int    // how many keys to examine; 0 if COUNT was not given
}

// ParseKeyScan parses the arguments of SCAN after its name.
func ParseKeyScan(args [][]byte) (s KeyScan, errText string) {
	from, ok := ParseCursor(args[0])
	if !ok || from >= uint64(ring.CursorEnd) {
		return s, ErrCursor
	}
	s.From = ring.Cursor(from)
	for args = args[1:]; len(args) > 0; args = args[2:] {
		switch {
		case Is(args[0], "novalues"):
			return s, errNoValues
		case len(args) == 1:
			return s, errSyntax
		case Is(args[0], "match"):
			s.Pattern = notNil(args[1])
		case Is(args[0], "type"):
			s.Type = notNil(args[1])
		case Is(args[0], "count"):
			n, ok := ParseInt(args[1])
			if !ok {
				return s, errNotInteger
			}
			if n < 1 {
				return s, errSyntax
			}
			s.Count = int(min(n, MaxScanCount))
		default:
			return s, errSyntax
		}
	}
	return s, ""
}

// Limit returns how many keys one call examines.
func (s *KeyScan) Limit() int {
	if s.Count == 0 {
		return defaultScanCount
	}
	return s.Count
}

// MatchesName reports whether a key's name passes the MATCH option.
func (s *KeyScan) MatchesName(name []byte) bool { return s.Pattern == nil || Match(s.Pattern, name) }

// MatchesType reports whether a key's type passes the TYPE option.
func (s *KeyScan) MatchesType(name string) bool { return s.Type == nil || Is(s.Type, name) }

// Slot returns the slot of all matching keys of a database, if there is only one. In database 0, that requires a
// pattern without wildcards, or with a complete hash tag before the first.
func (s *KeyScan) Slot(db int) (slot ring.Slot, ok bool) {
	switch i := bytes.IndexAny(s.Pattern, `*?[\`); {
	case db > 0:
		return ring.SlotOfDatabase(db), true
	case s.Pattern == nil:
		return 0, false
	case i < 0:
		return ring.SlotOf(s.Pattern), true
	default:
		return ring.SlotOfAll(s.Pattern[:i])
	}
}

// RoundCursor returns the greatest multiple of CursorStep that is not after a cursor.
func RoundCursor(c ring.Cursor) ring.Cursor { return c - c%CursorStep }

// ScanReply returns the reply of SCAN.
func ScanReply(next ring.Cursor, names [][]byte) Reply {
	r := BulkList(names)
	if r.Form != Error {
		r.Value = append(appendBulk(appendArray(nil, 2), strconv.FormatUint(uint64(next), 10)), r.Value...)
	}
	return r
}
