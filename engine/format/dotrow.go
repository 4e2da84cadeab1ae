package format

import (
	"encoding/binary"
	"fmt"

	"shoal/internal/causal"
	"shoal/internal/wire"
	"shoal/ring"
)

// The payload of a dot's row in Pebble: what the dot did.
const (
	logRow   = 0x00 // slot (2 bytes), key
	logFlush = 0x01 // encoded clock of what the flush dropped
)

// AppendDotRow appends the sealed row of a dot whose segment is about to be recycled.
func AppendDotRow(b, name []byte, e *Entry) []byte {
	at := len(b)
	b = append(b, make([]byte, SealSize)...)
	if e.Kind == EntryFlush {
		b = append(append(b, logFlush), e.Block...)
	} else if ref, ok := ParseRow(e.Name); ok {
		b = binary.BigEndian.AppendUint16(append(b, logRow), uint16(ref.Slot))
		b = append(b, ref.Key...)
	}
	Seal(name, b[at:])
	return b
}

// DecodeLog decodes the sealed row of a dot.
func DecodeLog(d causal.Dot, name, value []byte) (wire.LogEntry, error) {
	b, err := Unseal(name, value)
	if err != nil {
		return wire.LogEntry{}, err
	}
	switch {
	case len(b) >= 3 && b[0] == logRow:
		return wire.LogEntry{
			Dot: d, Slot: ring.Slot(binary.BigEndian.Uint16(b[1:])), Key: append([]byte{}, b[3:]...),
		}, nil
	case len(b) >= 1 && b[0] == logFlush:
		return FlushEntry(d, b[1:])
	}
	return wire.LogEntry{}, fmt.Errorf("engine: %w: log entry of unknown format", ErrUnreadable)
}

// FlushEntry returns the log entry of a flush, given the encoded clock of the dropped dots.
func FlushEntry(d causal.Dot, block []byte) (wire.LogEntry, error) {
	c, err := causal.DecodeClock(block)
	if err != nil {
		return wire.LogEntry{}, fmt.Errorf("engine: %w: %w", ErrUnreadable, err)
	}
	return wire.LogEntry{Dot: d, Dropped: &c}, nil
}
