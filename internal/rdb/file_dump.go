package rdb

import (
	"encoding/binary"
	"fmt"
)

// FileOfDump returns an RDB file that holds one key, in the dialect of the server that dumped it. The value is not
// decoded, so it may be of any type. expiry is in Unix ms, or 0.
func FileOfDump(db int, key []byte, expiry int64, dump []byte) ([]byte, error) {
	content, version, ok := unseal(dump)
	if !ok || len(content) == 0 {
		return nil, ErrChecksum
	}
	header := "REDIS%04d"
	if version >= valkeyVersion {
		header = "VALKEY%03d"
	}
	b := appendLength(append(fmt.Appendf(nil, header, version), opSelect), db)
	if expiry != 0 {
		b = binary.LittleEndian.AppendUint64(append(b, opExpiryMs), uint64(expiry))
	}
	b = append(append(appendText(append(b, content[0]), key), content[1:]...), opEnd)
	return binary.LittleEndian.AppendUint64(b, checksum(b)), nil
}

// IsStreamDump reports whether a dump holds a stream, without decoding it.
func IsStreamDump(dump string) bool {
	if len(dump) <= footer {
		return false
	}
	r := reader{valkey: binary.LittleEndian.Uint16([]byte(dump[len(dump)-footer:])) >= valkeyVersion}
	kind, known := r.kindOf(dump[0])
	return known && kind == Streams
}
