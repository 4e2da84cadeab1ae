package format

import (
	"encoding/binary"
	"fmt"
	"hash/crc32"

	"shoal/internal/causal"
)

// A stored value is a seal followed by a payload. The seal is a format (1 byte) and a crc32c (4 bytes, big endian) over
// the format, name and payload. The checksum covers the name, so a row under the wrong name fails it too.
const (
	sealFormat = 1
	SealSize   = 5
)

// ErrUnreadable is wrapped by every error about bytes that fail their checksum or cannot be decoded.
var ErrUnreadable = causal.ErrUnreadable

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

var formatSum = crc32.Checksum([]byte{sealFormat}, castagnoli)

func sum(name, payload []byte) uint32 {
	c := crc32.Update(formatSum, castagnoli, name)
	return crc32.Update(c, castagnoli, payload)
}

// Seal fills the first SealSize bytes of value, whose payload follows them.
func Seal(name, value []byte) {
	value[0] = sealFormat
	binary.BigEndian.PutUint32(value[1:], sum(name, value[SealSize:]))
}

// Sealed encodes a row as a sealed value.
func Sealed(name []byte, row causal.Row) []byte {
	value := row.Append(make([]byte, SealSize, SealSize+row.Size()))
	Seal(name, value)
	return value
}

// Unseal returns the payload, aliasing value.
func Unseal(name, value []byte) ([]byte, error) {
	if len(value) < SealSize {
		return nil, fmt.Errorf("engine: %w: value of %d bytes has no checksum", ErrUnreadable, len(value))
	}
	if value[0] != sealFormat {
		return nil, fmt.Errorf("engine: %w: format %d, but this version reads %d", ErrUnreadable, value[0], sealFormat)
	}
	if sum(name, value[SealSize:]) != binary.BigEndian.Uint32(value[1:]) {
		return nil, fmt.Errorf("engine: %w: checksum mismatch", ErrUnreadable)
	}
	return value[SealSize:], nil
}
