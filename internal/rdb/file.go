package rdb

import (
	"bytes"
	"fmt"
	"io"
	"math"
	"strconv"
)

// The opcodes of a file. Any other byte in their place is the form of a key's value.
const (
	opKeyMetadata = 243 // in Valkey, a slot import
	opSlotSizes   = 244
	opFunction    = 245
	opModuleData  = 247
	opIdle        = 248
	opFrequency   = 249
	opAux         = 250
	opSizes       = 251
	opExpiryMs    = 252
	opExpiry      = 253
	opSelect      = 254
	opEnd         = 255
)

const (
	headerSize      = 9
	checksumVersion = 5 // the first whose files end with a checksum
)

// FileError says why a file cannot be read, and where.
type FileError struct {
	Offset int64
	Key    []byte // the key whose value was being read, or nil
	Cause  string
}

func (e *FileError) Error() string {
	if e.Key != nil {
		return fmt.Sprintf("at offset %d, in key %.100q: %s", e.Offset, e.Key, e.Cause)
	}
	return fmt.Sprintf("at offset %d: %s", e.Offset, e.Cause)
}

// RecordType says what a Record describes.
type RecordType uint8

// The types of records.
const (
	KeyRecord      RecordType = iota // Name is the key; File.Pieces reads its value
	FunctionRecord                   // Text is the code of a library
	AuxRecord                        // Name and Text are a fact about the file, such as redis-ver
	ModuleRecord                     // Name is the type of a module's data that is not a key's value
)

// Record is one thing that a file holds. Its bytes stay valid, but keep the part of the file around them in memory.
type Record struct {
	Type       RecordType
	Name, Text []byte
	DB         int
	Kind       Kind
	Expiry     int64 // unix ms, or 0
}

// File reads an RDB file of Redis or Valkey in order. It holds about one piece of one value in memory, besides the
// consumer groups of a stream. It checks each length against the size of the file before it allocates.
type File struct {
	r       reader
	version int
	db      int
	expiry  int64 // of the next key

	key        []byte // nil unless the last record was a key
	form       byte
	valueStart int64
	unread     bool // the reader is not at the end of the key's value
}

// IsFile reports whether the input begins like an RDB file.
func IsFile(in io.ReaderAt) bool {
	var header [headerSize]byte
	n, _ := in.ReadAt(header[:], 0) // a caller that goes on meets the error again
	return bytes.HasPrefix(header[:n], []byte("REDIS")) || bytes.HasPrefix(header[:n], []byte("VALKEY"))
}

// Open reads the header. It accepts any version, because newer files often hold only known types.
func Open(in *io.SectionReader) (*File, error) {
	f := &File{r: reader{file: &window{in: in}}}
	header := f.r.take(headerSize)
	if f.r.bad {
		return nil, f.r.err
	}
	digits, ok := bytes.CutPrefix(header, []byte("REDIS"))
	if !ok {
		digits, f.r.valkey = bytes.CutPrefix(header, []byte("VALKEY"))
	}
	version, err := strconv.ParseUint(string(digits), 10, 16)
	if err != nil || version == 0 || !ok && !f.r.valkey {
		return nil, &FileError{Cause: fmt.Sprintf("%q is not the header of an RDB file", header)}
	}
	f.version = int(version)
	return f, nil
}

// Offset returns how far the file has been read. After io.EOF, that is the end of the RDB data, which the commands of
// an append-only file may follow.
func (f *File) Offset() int64 { return f.r.offset() }

// Next returns the next record. It returns io.EOF after the last one if the checksum is right, and must then not be
// called again. Other errors are a *FileError.
func (f *File) Next() (Record, error) {
	if f.unread {
		if err := f.Pieces(func(Value) error { return nil }); err != nil {
			return Record{}, err
		}
	}
	f.key = nil
	for r := &f.r; ; {
		op := r.byte()
		record, complete := f.operation(op)
		switch {
		case r.bad:
			return Record{}, r.err
		case op == opEnd:
			return Record{}, io.EOF
		case complete:
			return record, nil
		}
	}
}

// operation reads what follows an opcode, and reports whether that completes a record.
func (f *File) operation(op byte) (record Record, complete bool) {
	switch r := &f.r; op {
	case opAux:
		return Record{Type: AuxRecord, Name: r.text(), Text: r.text()}, true
	case opFunction:
		return Record{Type: FunctionRecord, Text: r.text()}, true
	case opModuleData:
		return Record{Type: ModuleRecord, Name: r.skipModule()}, true
	case opKeyMetadata:
		if !r.valkey {
			return Record{Type: ModuleRecord, Name: r.skipKeyMetadata()}, true
		}
		r.fail("Valkey was importing slots, so their keys are incomplete: save again after the migration")
	case opSelect:
		db := r.unsigned()
		f.db = int(db)
		if db > math.MaxInt32 {
			r.fail(fmt.Sprintf("%d is not the number of a database", db))
		}
	case opExpiryMs:
		f.expiry = max(1, r.number(8))
	case opExpiry:
		f.expiry = max(1, 1000*r.number(4))
	case opSlotSizes:
		r.unsigned() // the slot; its keys and TTLs are counted as for a database
		fallthrough
	case opSizes:
		r.unsigned()
		r.unsigned()
	case opIdle:
		r.unsigned()
	case opFrequency:
		r.byte()
	case opEnd:
		f.verifyChecksum()
	default:
		return f.beginKey(op), true
	}
	return Record{}, false
}

func (f *File) beginKey(form byte) Record {
	kind, known := f.r.kindOf(form)
	if !known {
		f.r.unknownForm(form)
	}
	record := Record{Type: KeyRecord, Name: f.r.text(), DB: f.db, Kind: kind, Expiry: f.expiry}
	f.key, f.form, f.valueStart, f.unread, f.expiry = record.Name, form, f.r.offset(), !f.r.bad, 0
	return record
}

func (f *File) verifyChecksum() {
	if f.version < checksumVersion {
		return
	}
	// With rdbchecksum no, Redis writes zero.
	if computed, stored := f.r.checksum(), uint64(f.r.number(8)); stored != 0 && stored != computed {
		f.r.fail(fmt.Sprintf("the file is corrupt: its checksum is %016x, but its content has %016x", stored, computed))
	}
}

// Pieces reads the value of the key that Next has just returned, and yields at least one piece. Each piece is a Value
// with the next elements; of a stream, only the last has more than entries. Pieces stops at an error from yield and
// returns it. A further call starts at the first piece again.
func (f *File) Pieces(yield func(Value) error) (err error) {
	f.r.rewind(f.valueStart)
	out := pieces{full: func(v Value) bool {
		err = yield(v)
		return err == nil
	}}
	f.r.value(f.form, &out)
	f.unread = f.r.bad
	switch {
	case err != nil:
		return err
	case f.r.bad:
		f.r.err.Key = f.key
		return f.r.err
	}
	return yield(out.Value)
}
