package format

import (
	"encoding/binary"
	"fmt"
	"hash/crc32"

	"shoal/internal/causal"
)

// A stored value is a seal and a payload: format (1 byte), crc32c (4 bytes, big endian) over format, name and
// payload, payload. The name is in the sum so that a row under a wrong name fails too.
const (
	sealFormat = 1
	SealSize   = 5
)

// ErrUnreadable is wrapped by every answer about bytes that fail their checksum or do not decode.
var ErrUnreadable = causal.ErrUnreadable

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

var formatSum = crc32.Checksum([]byte{sealFormat}, castagnoli)

func sum(name, payload []byte) uint32 {
	c := crc32.Update(formatSum, castagnoli, name)
	return crc32.Update(c, castagnoli, payload)
}

// Seal fills the first sealSize bytes of value, whose payload follows them.
func Seal(name, value []byte) {
	value[0] = sealFormat
	binary.BigEndian.PutUint32(value[1:], sum(name, value[SealSize:]))
}

// Sealed is a row as a sealed value.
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
