package rdb

import (
	"encoding/binary"
	"hash/crc64"
	"io"
)

// Flavor says which servers load a file that has hash field TTLs. Without them, every flavor but ForValkey is loaded by
// Redis 7.0 and later, and by Valkey.
type Flavor uint8

// The flavors.
const (
	ForRedis         Flavor = iota // field TTLs in the form of Redis 7.4
	ForValkey                      // the header and field TTLs of Valkey 9
	WithoutFieldTTLs               // such fields never expire
)

// The opcodes that a FileWriter uses.
const (
	writeFunction = 245
	writeExpiry   = 252
	writeDatabase = 254
	writeEnd      = 255
)

// ownField follows the header of every file of a FileWriter: the opcode and the name of an auxiliary field.
const ownField = "\xfa\x09shoal-ver"

const headerBytes = len("REDIS0010")

// IsOwnFile reports whether a FileWriter wrote a file.
func IsOwnFile(file io.ReaderAt) bool {
	field := make([]byte, len(ownField))
	n, _ := file.ReadAt(field, int64(headerBytes))
	return string(field[:n]) == ownField
}

// FileWriter encodes an RDB file. Each method appends the next part to a buffer. A copy continues from the same point,
// so the caller can take back what followed.
type FileWriter struct {
	flavor Flavor
	db     int
	sum    uint64
}

// BeginFile returns a FileWriter, and appends the header with the release of shoal that writes it.
//
// Redis's header always has version 10. A stream cannot know whether field TTLs will follow, and Redis goes by the type
// of each value.
func BeginFile(b []byte, flavor Flavor, release string) (FileWriter, []byte) {
	w, start := FileWriter{flavor: flavor, db: -1}, len(b)
	if flavor == ForValkey {
		b = append(b, "VALKEY080"...)
	} else {
		b = append(b, "REDIS0010"...)
	}
	b = w.summed(appendText(append(b, ownField...), []byte(release)), start)
	return w, b
}

// AppendFunctions appends the code of a function library.
func (w *FileWriter) AppendFunctions(b, code []byte) []byte {
	return w.summed(appendText(append(b, writeFunction), code), len(b))
}

// AppendKey appends a key. expiry is in Unix ms, or 0.
func (w *FileWriter) AppendKey(b []byte, db int, key []byte, expiry int64, v Value) []byte {
	start := len(b)
	if db != w.db {
		w.db, b = db, appendLength(append(b, writeDatabase), db)
	}
	if expiry != 0 {
		b = binary.LittleEndian.AppendUint64(append(b, writeExpiry), uint64(expiry))
	}
	if w.flavor == WithoutFieldTTLs {
		v.Deadlines = nil
	}
	if v.Deadlines != nil && w.flavor == ForValkey {
		return w.summed(v.appendValkeyHash(appendText(append(b, hashOfValkey), key)), start)
	}
	// A dump begins with the type, which a file has before the key.
	typeAt := len(b)
	b = appendText(append(b, 0), key)
	valueAt := len(b)
	b = v.Append(b)
	b[typeAt] = b[valueAt]
	return w.summed(append(b[:valueAt], b[valueAt+1:len(b)-footer]...), start)
}

// End appends the end of the file.
func (w *FileWriter) End(b []byte) []byte {
	b = w.summed(append(b, writeEnd), len(b))
	return binary.LittleEndian.AppendUint64(b, w.sum)
}

// summed adds what follows start to the checksum, and returns b.
func (w *FileWriter) summed(b []byte, start int) []byte {
	w.sum = ^crc64.Update(^w.sum, jones, b[start:])
	return b
}

func (v *Value) appendValkeyHash(b []byte) []byte {
	b = appendLength(b, len(v.Deadlines))
	for i, at := range v.Deadlines {
		if at == 0 {
			at = -1
		}
		b = binary.LittleEndian.AppendUint64(appendText(appendText(b, v.Items[2*i]), v.Items[2*i+1]), uint64(at))
	}
	return b
}
