package format

import (
	"encoding/binary"
	"fmt"
	"hash/crc32"

	"shoal/internal/btree"
	"shoal/internal/causal"
)

// Filed is the value of a put whose row is mostly in a row file. The row's encoding is Rest with parts of the file
// inserted. The payload is causal.FormatFiled, the file's number, its crc32c (4 bytes), the number of parts, the three
// offsets of each part, and Rest. All other numbers are varints.
type Filed struct {
	File  uint64
	Sum   uint32 // of the whole file; see FileSum
	Parts []FilePart
	Rest  []byte
}

// FilePart is a range of a row file, and the offset in Filed.Rest before which it belongs.
type FilePart struct {
	At int
	btree.Span
}

// maxFiled bounds the offsets in a Filed, and the size of its row.
const maxFiled = 1<<31 - 1

// FileSum continues the checksum of a row file, which begins as 0.
func FileSum(sum uint32, b []byte) uint32 { return crc32.Update(sum, castagnoli, b) }

// Insert adds a part after all others.
func (f *Filed) Insert(at int, s btree.Span) {
	if last := len(f.Parts) - 1; last >= 0 && f.Parts[last].At == at && f.Parts[last].To == s.From {
		f.Parts[last].To = s.To
		return
	}
	f.Parts = append(f.Parts, FilePart{at, s})
}

// Sealed encodes f as the sealed value of a name.
func (f *Filed) Sealed(name []byte) []byte {
	b := binary.AppendUvarint(append(make([]byte, SealSize), causal.FormatFiled), f.File)
	b = binary.AppendUvarint(binary.BigEndian.AppendUint32(b, f.Sum), uint64(len(f.Parts)))
	for _, p := range f.Parts {
		for _, offset := range [...]int{p.At, p.From, p.To} {
			b = binary.AppendUvarint(b, uint64(offset))
		}
	}
	b = causal.AppendBytes(b, f.Rest)
	Seal(name, b)
	return b
}

// IsFiled reports whether a sealed value is a Filed.
func IsFiled(value []byte) bool {
	return len(value) > SealSize && value[SealSize] == causal.FormatFiled
}

var errFiled = fmt.Errorf("engine: %w: malformed reference to a row file", ErrUnreadable)

// DecodeFiled decodes a value for which IsFiled is true. Rest aliases it.
func DecodeFiled(value []byte) (f Filed, err error) {
	b := value[SealSize+1:]
	var size int
	if f.File, size = binary.Uvarint(b); size <= 0 || len(b) < size+4 {
		return Filed{}, errFiled
	}
	f.Sum, b = binary.BigEndian.Uint32(b[size:]), b[size+4:]
	number := func() int {
		x, size := binary.Uvarint(b)
		if size <= 0 || x > maxFiled {
			err = errFiled
			return 0
		}
		b = b[size:]
		return int(x)
	}
	for n := number(); n > 0 && err == nil; n-- {
		f.Parts = append(f.Parts, FilePart{number(), btree.Span{From: number(), To: number()}})
	}
	f.Rest = b
	if err != nil {
		return Filed{}, err
	}
	return f, nil
}

// Join verifies the content of the row file, and returns the row as the sealed value of a name.
func (f *Filed) Join(name, file []byte) ([]byte, error) {
	if FileSum(0, file) != f.Sum {
		return nil, fmt.Errorf("engine: %w: checksum mismatch in row file %d", ErrUnreadable, f.File)
	}
	size, at := len(f.Rest), 0
	for _, p := range f.Parts {
		if p.At < at || p.At > len(f.Rest) || p.From > p.To || p.To > len(file) || p.To-p.From > maxFiled-size {
			return nil, errFiled
		}
		size, at = size+p.To-p.From, p.At
	}
	value, at := make([]byte, SealSize, SealSize+size), 0
	for _, p := range f.Parts {
		value, at = append(append(value, f.Rest[at:p.At]...), file[p.From:p.To]...), p.At
	}
	value = append(value, f.Rest[at:]...)
	Seal(name, value)
	return value, nil
}
