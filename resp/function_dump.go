package resp

import (
	"encoding/binary"
	"errors"
	"hash/crc64"

	"shoal/internal/types"
)

// FUNCTION DUMP and RESTORE speak the form of Redis's RDB files, so that functions can go from one to the other: for
// each library an opcode and its text, then the version of the form and a CRC64.
const (
	dumpFunction = 245
	dumpVersion  = 10
	dumpEnd      = 2 + 8 // bytes of version and sum
	maxDumped    = 64 << 20
)

// jones is the polynomial of Redis's CRC64, which neither begins nor ends with ones as hash/crc64 does.
var jones = crc64.MakeTable(0x95ac9329ac4bc9b5)

func dumpSum(b []byte) uint64 { return ^crc64.Update(^uint64(0), jones, b) }

func dumpFunctions(codes [][]byte) (b []byte) {
	for _, code := range codes {
		b = append(b, dumpFunction, 0x80)
		b = binary.BigEndian.AppendUint32(b, uint32(len(code)))
		b = append(b, code...)
	}
	b = binary.LittleEndian.AppendUint16(b, dumpVersion)
	return binary.LittleEndian.AppendUint64(b, dumpSum(b))
}

var (
	errDumpSum  = errors.New("DUMP payload version or checksum are wrong")
	errDumpForm = errors.New("failed loading the given functions payload")
)

func dumpedFunctions(b []byte) (codes [][]byte, err error) {
	if len(b) < dumpEnd {
		return nil, errDumpSum
	}
	rest, end := b[:len(b)-dumpEnd], b[len(b)-dumpEnd:]
	if binary.LittleEndian.Uint16(end) > dumpVersion || binary.LittleEndian.Uint64(end[2:]) != dumpSum(b[:len(b)-8]) {
		return nil, errDumpSum
	}
	for len(rest) > 0 {
		if rest[0] != dumpFunction {
			return nil, errors.New("given type is not a function")
		}
		var code []byte
		if code, rest, err = dumpedText(rest[1:]); err != nil {
			return nil, err
		}
		codes = append(codes, code)
	}
	return codes, nil
}

// dumpedText reads a text from the front of b, which may be compressed.
func dumpedText(b []byte) (text, rest []byte, err error) {
	n, b, packed := dumpedLength(b)
	size := n
	if packed {
		size, b, _ = dumpedLength(b)
	}
	if n < 0 || n > len(b) || size < 0 || size > maxDumped {
		return nil, nil, errDumpForm
	}
	if !packed {
		return b[:n], b[n:], nil
	}
	if text = unpackLZF(b[:n], size); text == nil {
		return nil, nil, errDumpForm
	}
	return text, b[n:], nil
}

// dumpedLength reads a length, -1 when there is none. Before a compressed text there are two of them, behind a mark.
func dumpedLength(b []byte) (n int, rest []byte, packed bool) {
	switch {
	case len(b) == 0:
		return -1, nil, false
	case b[0] == 0xc3:
		n, rest, _ = dumpedLength(b[1:])
		return n, rest, true
	case b[0] < 0x40:
		return int(b[0]), b[1:], false
	case b[0] < 0x80 && len(b) > 1:
		return int(b[0]&0x3f)<<8 | int(b[1]), b[2:], false
	case b[0] == 0x80 && len(b) > 4:
		return int(binary.BigEndian.Uint32(b[1:])), b[5:], false
	}
	return -1, nil, false
}

// unpackLZF decompresses LZF data, which consists of literals and back-references. It returns nil if the data is
// corrupt.
func unpackLZF(b []byte, size int) []byte {
	out := make([]byte, 0, min(size, 1<<20))
	for len(b) > 0 {
		head := int(b[0])
		b = b[1:]
		if head < 32 {
			if head++; head > len(b) {
				return nil
			}
			out, b = append(out, b[:head]...), b[head:]
			continue
		}
		n := head >> 5
		if n == 7 && len(b) > 0 {
			n += int(b[0])
			b = b[1:]
		}
		if len(b) == 0 {
			return nil
		}
		at := len(out) - (head&31)<<8 - int(b[0]) - 1
		b = b[1:]
		if at < 0 || len(out)+n+2 > size {
			return nil
		}
		for i := range n + 2 {
			out = append(out, out[at+i])
		}
	}
	if len(out) != size {
		return nil
	}
	return out
}

func runFunctionDump(s *Server, _ *Conn, _ [][]byte, w *Writer) {
	var codes [][]byte
	for _, lib := range s.opts.Libraries.list() {
		codes = append(codes, lib.Code)
	}
	w.Bulk(dumpFunctions(codes))
}

func runFunctionRestore(s *Server, c *Conn, args [][]byte, w *Writer) {
	if len(args) > 4 {
		w.Error(errSubcommandArity("function", args[1]))
		return
	}
	flush, replace := false, false
	if len(args) == 4 {
		flush, replace = types.Is(args[3], "flush"), types.Is(args[3], "replace")
		if !flush && !replace && !types.Is(args[3], "append") {
			w.Error("ERR Wrong restore policy given, value should be either FLUSH, APPEND or REPLACE.")
			return
		}
	}
	codes, err := dumpedFunctions(args[2])
	var news []byte
	if err == nil {
		news, err = s.opts.Libraries.restore(codes, flush, replace, s.opts.Now().UnixMilli())
	}
	if publishLibraries(s, c, w, news, err) {
		w.OK()
	}
}
