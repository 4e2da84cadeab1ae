package types

import (
	"encoding/binary"

	"shoal/internal/carve"
)

// An operation that runs scripts can be sent by SHA1: each source in its arguments is replaced by a reference, and the
// operation is wrapped in one with the code of EVALSHA. A release that does not know this form answers any such
// operation with ErrNoScript and does nothing else, even if the wrapped operation is a Group.

// The codes of a wrapped operation.
const (
	bySHA         Code = 322 | Writes
	bySHAReadOnly Code = 323
)

// ErrScriptNotSent answers an operation that refers to a script which its coordinator lacks. Nothing was written, so
// the sender repeats the operation with the sources. Nodes compare the text, so it must not change.
const ErrScriptNotSent = "NOSCRIPT the coordinator of the keys does not have the script"

// BySHA wraps an operation after replacing its sources. reference returns what replaces an argument, or nil to keep it.
// ok is false if no argument was replaced. room is an empty list, which should hold one more than args. room and memory
// may be nil.
func BySHA(
	code Code, args [][]byte, reference func(arg []byte) []byte, room [][]byte, memory *carve.Bytes,
) (_ Code, wrapped [][]byte, ok bool) {
	for i, arg := range args {
		if r := reference(arg); r != nil {
			if wrapped == nil {
				wrapped = append(room, binary.BigEndian.AppendUint16(memory.Take(2), uint16(code)))
				wrapped = append(wrapped, args...)
			}
			wrapped[1+i] = r
		}
	}
	if code.Write() {
		return bySHA, wrapped, wrapped != nil
	}
	return bySHAReadOnly, wrapped, wrapped != nil
}

// unwrap returns the operation that BySHA has wrapped, and any other operation unchanged.
func unwrap(code Code, args [][]byte) (Code, [][]byte) {
	if code != bySHA && code != bySHAReadOnly || len(args) == 0 || len(args[0]) != 2 {
		return code, args
	}
	inner := Code(binary.BigEndian.Uint16(args[0]))
	if inner.Write() != code.Write() || !inner.Spans() {
		return code, args
	}
	return inner, args[1:]
}
