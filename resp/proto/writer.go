package proto

import (
	"slices"
	"strconv"
	"sync"

	"shoal/internal/types"
)

// Writer encodes replies in RESP2 or RESP3. It buffers up to FlushSize bytes and then passes them to its sink. The sink
// may block, which applies backpressure to the commands that write. After the sink has failed, all output is dropped.
type Writer struct {
	buf     []byte
	pooled  *[]byte // the pool entry that buf came from, if any
	sink    func([]byte) error
	onError func(text string) string
	version int
	err     error
	errors  int
	muted   bool
}

// NewWriter returns a writer for RESP version 2 or 3. If sink is nil, the output accumulates for Bytes. onError, unless
// nil, is called for each error reply and returns the text to write.
func NewWriter(version int, sink func([]byte) error, onError func(text string) string) Writer {
	return Writer{version: version, sink: sink, onError: onError}
}

// SetProto switches the RESP version.
func (w *Writer) SetProto(version int) { w.version = version }

// Bytes returns the buffered output.
func (w *Writer) Bytes() []byte { return w.buf }

// Grow reserves space for n more bytes.
func (w *Writer) Grow(n int) { w.buf = slices.Grow(w.buf, n) }

// Errors returns the number of error replies written so far.
func (w *Writer) Errors() int { return w.errors }

// Mute flushes, and then drops all further output or stops dropping it.
func (w *Writer) Mute(on bool) {
	w.Flush()
	w.muted = on
}

// Muted reports whether output is dropped.
func (w *Writer) Muted() bool { return w.muted }

// Fail records the outcome of a write that bypassed the Writer. The first error is kept.
func (w *Writer) Fail(err error) {
	if w.err == nil {
		w.err = err
	}
}

// Acquire takes a buffer from the pool, unless the writer is already using one.
func (w *Writer) Acquire() {
	if w.pooled == nil && len(w.buf) == 0 {
		w.pooled = replyBuffers.Get().(*[]byte)
		w.buf = (*w.pooled)[:0]
	}
}

// Release flushes and gives up the buffer.
func (w *Writer) Release() {
	w.Flush()
	if w.pooled != nil && cap(w.buf) <= 4*FlushSize {
		*w.pooled = w.buf[:0]
		replyBuffers.Put(w.pooled)
	}
	w.buf, w.pooled = nil, nil
}

const (
	FlushSize  = 64 << 10 // bytes buffered before a flush
	directSize = 16 << 10 // strings of this size go to the sink without being copied
)

// Proto returns the RESP version, 2 or 3.
func (w *Writer) Proto() int {
	if w.version == 3 {
		return 3
	}
	return 2
}

// Err returns the first write error.
func (w *Writer) Err() error { return w.err }

// Simple writes "+s".
func (w *Writer) Simple(s string) {
	w.buf = append(w.buf, '+')
	w.line(s)
}

// OK writes "+OK".
func (w *Writer) OK() {
	w.buf = append(w.buf, "+OK\r\n"...)
	w.flushIfFull()
}

// Error writes "-text". The text starts with its prefix, as in "ERR syntax error"; line ends in it become spaces.
func (w *Writer) Error(text string) {
	if w.onError != nil {
		text = w.onError(text)
	}
	w.errors++
	w.buf = append(w.buf, '-')
	for i := 0; i < len(text); i++ {
		ch := text[i]
		if ch == '\r' || ch == '\n' {
			ch = ' '
		}
		w.buf = append(w.buf, ch)
	}
	w.line("")
}

// Int writes ":n".
func (w *Writer) Int(n int64) { w.header(':', n) }

// Bulk writes a binary-safe string. It does not retain b.
func (w *Writer) Bulk(b []byte) {
	if len(b) < 1000 { // the common case
		w.buf = append(append(appendSize(w.buf, '$', len(b)), b...), '\r', '\n')
		w.flushIfFull()
		return
	}
	w.header('$', int64(len(b)))
	if len(b) >= directSize && w.sink != nil {
		w.Flush()
		w.send(b)
	} else {
		w.buf = append(w.buf, b...)
	}
	w.line("")
}

// Raw writes a reply that is already encoded.
func (w *Writer) Raw(b []byte) {
	if len(b) >= directSize && w.sink != nil {
		w.Flush()
		w.send(b)
		return
	}
	w.buf = append(w.buf, b...)
	w.flushIfFull()
}

// BulkString is Bulk for a Go string.
func (w *Writer) BulkString(s string) {
	w.header('$', int64(len(s)))
	w.line(s)
}

// Null writes the null: "$-1" in RESP2, "_" in RESP3.
func (w *Writer) Null() {
	if w.version == 3 {
		w.line("_")
		return
	}
	w.line("$-1")
}

// NullArray writes the null of an array: "*-1" in RESP2, "_" in RESP3.
func (w *Writer) NullArray() {
	if w.version == 3 {
		w.line("_")
		return
	}
	w.line("*-1")
}

// Array starts an array; n replies must follow.
func (w *Writer) Array(n int) { w.header('*', int64(n)) }

// Map starts a map of n pairs; 2n replies must follow. In RESP2 it is a flat array.
func (w *Writer) Map(n int) {
	if w.version == 3 {
		w.header('%', int64(n))
		return
	}
	w.header('*', int64(2*n))
}

// Set starts a set; n replies must follow. In RESP2 it is an array.
func (w *Writer) Set(n int) { w.aggregate('~', n) }

// Push starts an out-of-band message; n replies must follow. In RESP2 it is an array.
func (w *Writer) Push(n int) { w.aggregate('>', n) }

// Bool writes "#t" or "#f", in RESP2 ":1" or ":0".
func (w *Writer) Bool(b bool) {
	switch {
	case w.version == 3 && b:
		w.line("#t")
	case w.version == 3:
		w.line("#f")
	case b:
		w.line(":1")
	default:
		w.line(":0")
	}
}

// Double writes ",f", in RESP2 a bulk string.
func (w *Writer) Double(f float64) {
	var tmp [32]byte
	text := types.AppendFloat(tmp[:0], f)
	if w.version == 3 {
		w.buf = append(w.buf, ',')
	} else {
		w.header('$', int64(len(text)))
	}
	w.buf = append(w.buf, text...)
	w.line("")
}

// Verbatim writes text with a three-letter format ("txt", "mkd"), in RESP2 a bulk string.
func (w *Writer) Verbatim(format, text string) {
	if w.version != 3 {
		w.BulkString(text)
		return
	}
	w.header('=', int64(len(text)+4))
	w.buf = append(w.buf, format...)
	w.buf = append(w.buf, ':')
	w.line(text)
}

// Flush passes the buffered output to the sink.
func (w *Writer) Flush() {
	if w.sink == nil {
		return
	}
	if len(w.buf) > 0 {
		w.send(w.buf)
	}
	w.buf = w.buf[:0]
}

func (w *Writer) send(b []byte) {
	if w.err == nil && !w.muted {
		w.err = w.sink(b)
	}
}

func (w *Writer) aggregate(kind byte, n int) {
	if w.version != 3 {
		kind = '*'
	}
	w.header(kind, int64(n))
}

// appendSize writes the line of a length below 1000.
func appendSize(buf []byte, kind byte, n int) []byte {
	switch {
	case n < 10:
		return append(buf, kind, byte('0'+n), '\r', '\n')
	case n < 100:
		return append(buf, kind, byte('0'+n/10), byte('0'+n%10), '\r', '\n')
	}
	return append(buf, kind, byte('0'+n/100), byte('0'+n/10%10), byte('0'+n%10), '\r', '\n')
}

func (w *Writer) header(kind byte, n int64) {
	if 0 <= n && n < 1000 {
		w.buf = appendSize(w.buf, kind, int(n))
		w.flushIfFull()
		return
	}
	w.buf = append(w.buf, kind)
	w.buf = strconv.AppendInt(w.buf, n, 10)
	w.buf = append(w.buf, '\r', '\n')
	w.flushIfFull()
}

func (w *Writer) line(s string) {
	w.buf = append(w.buf, s...)
	w.buf = append(w.buf, '\r', '\n')
	w.flushIfFull()
}

func (w *Writer) flushIfFull() {
	if len(w.buf) >= FlushSize {
		w.Flush()
	}
}

// replyBuffers holds the buffers of writers between pipelines.
var replyBuffers = sync.Pool{New: func() any {
	b := make([]byte, 0, FlushSize+directSize+4096)
	return &b
}}

// Listing encodes a large reply piece by piece, as fast as the sink accepts it.
func (w *Writer) Listing(l *types.Listing) {
	if w.sink == nil {
		w.buf = l.Append(w.buf, w.Proto(), 0, nil)
		return
	}
	w.buf = l.Append(w.buf, w.Proto(), FlushSize, func(piece []byte) bool {
		w.send(piece)
		return w.err == nil && !w.muted
	})
	w.flushIfFull()
}

// Tree encodes a reply of the form types.Tree piece by piece.
func (w *Writer) Tree(rest []byte) {
	for len(rest) > 0 && w.err == nil {
		w.buf, rest = types.AppendTreeUpTo(w.buf, rest, w.Proto(), max(FlushSize, len(w.buf)+1))
		w.flushIfFull()
	}
}
