package types

import (
	"math"
	"slices"
	"strconv"
)

// A string may grow to proto-max-bulk-len of the client's node, and to the limit of one key.
//
// A lowered setting reaches the coordinator in a form that every release understands. An offset beyond the setting is
// replaced with one that no setting allows, so the coordinator refuses it at the point where Redis would. Only APPEND
// depends on the stored length. It gets the setting as a further argument, which earlier releases ignore.

// MaxString is the default of proto-max-bulk-len, and its highest value.
const MaxString = 512 << 20

var (
	refusedBitOffset  = []byte("-1")
	refusedByteOffset = strconv.AppendInt(nil, math.MaxInt64, 10)
)

// withBitLimit is Command.WithSettings of SETBIT and GETBIT.
func withBitLimit(s *Settings, args [][]byte) [][]byte {
	if offset, ok := parseBitOffset(args[0]); ok && offset/8 >= s[BulkLength] {
		return withArgument(args, 0, refusedBitOffset)
	}
	return args
}

// withFieldLimit is Command.WithSettings of BITFIELD and BITFIELD_RO.
func withFieldLimit(s *Settings, args [][]byte) [][]byte {
	for i := 2; i < len(args); i++ {
		// Elsewhere than before an offset, a field's type is an error that the command meets first.
		if f, errText := parseField(args[i-1], args[i]); errText == "" && f.offset/8 >= s[BulkLength] {
			return withArgument(args, i, refusedBitOffset)
		}
	}
	return args
}

// withRangeLimit is Command.WithSettings of SETRANGE.
func withRangeLimit(s *Settings, args [][]byte) [][]byte {
	if offset, ok := ParseInt(args[0]); ok && offset >= 0 && offset > s[BulkLength]-int64(len(args[1])) {
		return withArgument(args, 0, refusedByteOffset)
	}
	return args
}

// withAppendLimit is Command.WithSettings of APPEND.
func withAppendLimit(s *Settings, args [][]byte) [][]byte {
	if s[BulkLength] == MaxString {
		return args
	}
	return [][]byte{args[0], strconv.AppendInt(nil, s[BulkLength], 10)}
}

// appendLimit reads what withAppendLimit has added to the arguments.
func appendLimit(args [][]byte) int64 {
	if len(args) > 1 {
		if limit, ok := ParseInt(args[1]); ok {
			return min(limit, MaxString)
		}
	}
	return MaxString
}

// withArgument returns a copy of args in which one is replaced.
func withArgument(args [][]byte, i int, arg []byte) [][]byte {
	args = slices.Clone(args)
	args[i] = arg
	return args
}

// outgrowsKey reports whether a write that ends at an offset would take the string beyond the limit of one key. A
// command asks before it writes, because a short request could otherwise allocate 512 MiB only to be refused.
func (s *stringValue) outgrowsKey(end int64) bool {
	limit := int64(s.call.Rules.KeyBytes)
	return limit > 0 && end > max(limit, s.size())
}

const codeSetBit, codeSetRange, codeBitField = 296 | Writes, 28 | Writes, 300 | Writes

// Reach returns the highest offset, in bytes, at which an operation asks to write into a string. It looks into chains
// and groups, but not into scripts.
func Reach(code Code, args [][]byte) (offset int64) {
	switch {
	case code == chainCode|Writes:
		return reachOfAll(args, 0)
	case code == groupCode|Writes:
		return reachOfAll(args, 1)
	case code == codeSetBit && len(args) > 0:
		offset, _ = ParseInt(args[0])
		offset /= 8
	case code == codeSetRange && len(args) > 0:
		offset, _ = ParseInt(args[0])
	case code == codeBitField:
		for i := 0; i+2 < len(args); i++ {
			if Is(args[i], "set") || Is(args[i], "incrby") {
				f, _ := parseField(args[i+1], args[i+2])
				offset = max(offset, f.offset/8)
			}
		}
	}
	if offset < 0 || offset >= MaxString { // the command is refused
		return 0
	}
	return offset
}

// reachOfAll is Reach for the commands of a chain or a group, whose arguments follow that many keys.
func reachOfAll(args [][]byte, keys int) (offset int64) {
	for len(args) > 0 {
		code, n, ok := head(args[0])
		if !ok || n < keys || n >= len(args) {
			break
		}
		if code == codeSetBit || code == codeSetRange || code == codeBitField {
			offset = max(offset, Reach(code, args[1+keys:1+n]))
		}
		args = args[1+n:]
	}
	return offset
}
