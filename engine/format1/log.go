package format1

import (
	"bufio"
	"errors"

	"shoal/engine/format"
	"shoal/engine/wal"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// convertRecord appends the translation of a log record's entries to out. It calls visit with each entry, which has
// its new name by then.
func convertRecord(out, body []byte, visit func(*format.Entry)) ([]byte, error) {
	var e format.Entry
	for len(body) > 0 {
		rest, err := e.Decode(body, true)
		if err != nil {
			return nil, err
		}
		if e.Name == nil {
			out = append(out, body[:len(body)-len(rest)]...)
		} else {
			row, err := convertRow(e.Name, e.Block)
			if err != nil {
				return nil, err
			}
			e.Name, e.Block = row.name, row.value
			out = appendRowEntry(out, &e)
		}
		visit(&e)
		body = rest
	}
	return out, nil
}

// appendRowEntry encodes an entry that names a row or a hint.
func appendRowEntry(b []byte, e *format.Entry) []byte {
	switch e.Kind {
	case format.EntryMark:
		return format.AppendNamed(b, e.Kind, e.Name, e.Dots)
	case format.EntryPut:
		b = format.AppendNamed(b, e.Kind, e.Name, e.Dots)
	case format.EntryCollect:
		b = format.AppendCollected(b, e.Name, e.Over)
	case format.EntryHint:
		start := len(b)
		b = format.AppendBlock(format.BeginEntry(b, e.Kind), e.Name)
		format.EndEntry(b, start)
	}
	return format.AppendBlock(b, e.Block)
}

// logWriter writes records to the segments of a new log. Segment and sequence numbers stay as they were, because the
// checkpoint mark in the sorted store refers to them.
type logWriter struct {
	dir directory

	segment uint32
	file    vfs.File // nil before the first record
	buffer  *bufio.Writer
}

// add writes a record, whose first wal.HeaderSize bytes it fills in.
func (w *logWriter) add(segment uint32, seq uint64, record []byte) error {
	if w.file == nil || segment != w.segment {
		if err := w.close(); err != nil {
			return err
		}
		f, err := w.dir.fs.Create(w.dir.join(wal.Name(segment)), vfs.WriteCategoryUnspecified)
		if err != nil {
			return err
		}
		w.segment, w.file, w.buffer = segment, f, bufio.NewWriterSize(f, 256<<10)
	}
	wal.SealDurable(record, segment, seq)
	_, err := w.buffer.Write(record)
	return err
}

// close fsyncs and closes the current segment, if there is one.
func (w *logWriter) close() error {
	if w.file == nil {
		return nil
	}
	err := errors.Join(w.buffer.Flush(), w.file.Sync(), w.file.Close())
	w.file = nil
	return err
}
