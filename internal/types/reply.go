package types

import (
	"encoding/binary"
	"strconv"
)

// Form is the type of a reply.
type Form uint8

// The forms, named as in RESP. The zero Reply is null.
const (
	Null      Form = iota
	OK             // +OK
	Int            // Reply.Int
	Bulk           // Reply.Value
	Simple         // Reply.Value
	Error          // Reply.Err, which begins with its prefix, as in "ERR syntax error"
	Raw            // Reply.Value is the reply's bytes, the same in RESP2 and RESP3
	Tree           // Reply.Value is a reply that differs between RESP2 and RESP3: see AppendTree
	WithReads      // Reply.Value is a script's reply and the keys that it has read: see Reads
	forms
)

// Reply is the result of a command.
type Reply struct {
	Form  Form
	Int   int64
	Value []byte // immutable
	Err   string

	Listing *Listing // replaces the Value of a Raw or Tree reply, only if Call.Streams is set
}

// Append appends the binary encoding of a reply.
func (r *Reply) Append(b []byte) []byte {
	b = append(b, byte(r.Form))
	switch r.Form {
	case Int:
		b = binary.AppendVarint(b, r.Int)
	case Bulk, Simple, Raw, Tree, WithReads:
		b = append(binary.AppendUvarint(b, uint64(len(r.Value))), r.Value...)
	case Error:
		b = append(binary.AppendUvarint(b, uint64(len(r.Err))), r.Err...)
	}
	return b
}

// DecodeReply decodes a reply from the front of b and returns the remaining bytes. The reply aliases b.
func DecodeReply(b []byte) (r Reply, rest []byte, ok bool) {
	if len(b) == 0 || Form(b[0]) >= forms {
		return r, nil, false
	}
	r.Form, b = Form(b[0]), b[1:]
	n := 0
	switch r.Form {
	case Int:
		if r.Int, n = binary.Varint(b); n <= 0 {
			return r, nil, false
		}
	case Bulk, Simple, Raw, Tree, WithReads, Error:
		size, at := binary.Uvarint(b)
		if at <= 0 || size > uint64(len(b)-at) {
			return r, nil, false
		}
		n = at + int(size)
		if r.Form == Error {
			r.Err = string(b[at:n])
		} else {
			r.Value = b[at:n:n]
		}
	}
	return r, b[n:], true
}

// The following functions build the bytes of a Raw or Tree reply.

func appendArray(b []byte, n int) []byte { return appendLine(b, '*', int64(n)) }

func appendInt(b []byte, n int64) []byte { return appendLine(b, ':', n) }

func appendBulk[T []byte | string](b []byte, x T) []byte {
	switch n := len(x); { // fast paths: a listing may have millions of short strings
	case n < 10:
		b = append(b, '$', '0'+byte(n), '\r', '\n')
	case n < 100:
		b = append(b, '$', '0'+byte(n/10), '0'+byte(n%10), '\r', '\n')
	default:
		b = appendLine(b, '$', int64(n))
	}
	return append(append(b, x...), '\r', '\n')
}

func appendLine(b []byte, kind byte, n int64) []byte {
	b = strconv.AppendInt(append(b, kind), n, 10)
	return append(b, '\r', '\n')
}
