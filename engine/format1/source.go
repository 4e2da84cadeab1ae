package format1

import (
	"errors"
	"fmt"
	"io/fs"

	"shoal/engine/files"
	"shoal/engine/format"
	"shoal/engine/sorted"
	"shoal/engine/wal"
	"shoal/ring"

	"github.com/cockroachdb/pebble/v2"
)

// ErrCorrupt is wrapped by errors about data that fails its checksum, does not decode, or is missing.
var ErrCorrupt = errors.New("corrupt")

// corrupt does not wrap its cause: a caller may react to format.ErrUnreadable by moving the data aside.
func corrupt(what string, cause error) error {
	return fmt.Errorf("%s is %w (%v)", what, ErrCorrupt, cause)
}

// readError tells corruption from an I/O error. It returns nil if err is nil.
func readError(what string, err error) error {
	switch {
	case err == nil, errors.Is(err, ErrCorrupt):
		return err
	case errors.Is(err, format.ErrUnreadable), sorted.IsCorrupt(err), errors.Is(err, fs.ErrNotExist):
		return corrupt(what, err)
	}
	return fmt.Errorf("read %s: %w", what, err)
}

// source is a locked format 1 directory that is open for reading.
type source struct {
	fs   *files.FS
	dir  directory
	rows *sorted.Store // closed if the node was killed before it had created one
	run  run
	mark wal.Mark
}

func (s *source) open() (err error) {
	err = s.rows.OpenReadOnly(cacheBytes, openTables)
	if errors.Is(err, pebble.ErrDBDoesNotExist) {
		s.mark = wal.Mark{Exact: true}
		if segments, err := wal.List(s.fs, s.dir.join(logDir)); err != nil || len(segments) == 0 {
			return err
		}
		return corrupt("the sorted store", err)
	}
	if err != nil {
		return readError("the sorted store", err)
	}
	s.mark, err = readMark(s.rows)
	return err
}

// eachRow passes the translation of every key of the sorted store to emit.
func (s *source) eachRow(emit func(pair) error) error {
	if s.rows.Closed() {
		return nil
	}
	return convertRows(s.rows, emit)
}

// eachRecord passes the translation of every log record to emit, with wal.HeaderSize unset bytes before its body, and
// each of its entries to visit. It reports whether a crash left a torn record at the end, which is left out.
func (s *source) eachRecord(
	visit func(*format.Entry), emit func(segment uint32, seq uint64, record []byte) error,
) (torn bool, err error) {
	record := make([]byte, wal.HeaderSize)
	found, err := wal.Inspect(s.fs, s.dir.join(logDir), s.mark, s.run.flags&runClean != 0,
		func(segment uint32, rec *wal.Record) (err error) {
			if record, err = convertRecord(record[:wal.HeaderSize], rec.Body, visit); err != nil {
				return corrupt("a log record", err)
			}
			return emit(segment, rec.Seq, record)
		})
	switch {
	case errors.Is(err, format.ErrUnreadable):
		return false, corrupt("the log", err)
	case err != nil:
		return false, err
	case found.Corrupt:
		return false, corrupt("the log", fmt.Errorf("record %d was durable and cannot be read", found.Next))
	}
	return found.Cut, nil
}

// survey is what a verification found.
type survey struct {
	meta  []pair // translated metadata files
	bytes int64  // estimated size of the translation
	torn  bool   // the log ends in a torn record

	otherDatabase []byte // a key that format 2 assigns to a database other than 0, if there is one
}

// verify translates everything and keeps only a summary.
func (s *source) verify() (v survey, err error) {
	if v.meta, err = s.dir.convertMeta(); err != nil {
		return v, err
	}
	if !s.rows.Closed() {
		v.bytes = s.rows.DiskBytes()
	}
	err = s.eachRow(func(row pair) error {
		v.bytes += format.KeyAt - slotEnd // the hash does not compress
		v.noteName(row.name)
		return nil
	})
	if err != nil {
		return v, err
	}
	emptied := 0
	v.torn, err = s.eachRecord(func(e *format.Entry) {
		v.noteName(e.Name)
		if e.Kind == format.EntryDrop {
			emptied++
		}
	}, func(_ uint32, _ uint64, record []byte) error {
		v.bytes += int64(len(record))
		return nil
	})
	if err == nil && emptied > 0 && s.run.format == formatNew {
		// Release a190762 cannot decode the snapshots of format 1, takes them for corrupt and erases their rows.
		err = corrupt("the data", fmt.Errorf("release a190762 was started on it and erased %d partitions", emptied))
	}
	return v, err
}

func (v *survey) noteName(name []byte) {
	if len(name) > format.KeyAt && name[0] == format.SpaceData {
		if db, _ := ring.DatabaseOf(name[format.KeyAt:]); db != 0 {
			v.otherDatabase = name[format.KeyAt : len(name)-format.KeyEnd]
		}
	}
}
