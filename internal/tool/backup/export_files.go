package backup

import (
	"bufio"
	"errors"
	"io"
	"os"

	"shoal/internal/snapshot"
	"shoal/internal/tool/backup/store"
)

// exportBuffer is the bytes that are buffered for each file.
const exportBuffer = 64 << 10

// ExportedFile is one of the RDB files of an export.
type ExportedFile struct {
	Path  string
	Slots string // of its shard; "" without shards
	snapshot.Exported
}

// rdbFiles are the open files of an export.
type rdbFiles struct {
	exporters []snapshot.Exporter
	outs      []*bufio.Writer // each keeps its first error
	encoded   []byte          // reused
}

// writeRDBFiles writes files that all have the same libraries, and the keys that fill appends. It replaces no file
// before all are written, and notes in files what they hold.
func writeRDBFiles(files []ExportedFile, o ExportOptions, libraries [][]byte, fill func(*rdbFiles) error) error {
	for _, file := range files {
		if info, err := os.Stat(file.Path); err == nil && !info.Mode().IsRegular() {
			return errors.New(file.Path + " is not a regular file: name the RDB file to write")
		}
	}
	return withFiles(files, nil, func(opened []io.Writer) error {
		f := new(rdbFiles)
		for _, file := range opened {
			exporter, header := snapshot.BeginExport(nil, o.Flavor, o.Release, libraries)
			out := bufio.NewWriterSize(file, exportBuffer)
			_, _ = out.Write(header)
			f.exporters = append(f.exporters, exporter)
			f.outs = append(f.outs, out)
		}
		if err := fill(f); err != nil {
			return err
		}
		for i, out := range f.outs {
			_, _ = out.Write(f.exporters[i].End(nil))
			if err := out.Flush(); err != nil {
				return err
			}
			files[i].Exported = f.exporters[i].Exported
		}
		return nil
	})
}

// withFiles opens the remaining files within one another's store.WriteFile, and calls write with all of them.
func withFiles(remaining []ExportedFile, opened []io.Writer, write func([]io.Writer) error) error {
	if len(remaining) == 0 {
		return write(opened)
	}
	return store.WriteFile(remaining[0].Path, func(file io.Writer) error {
		return withFiles(remaining[1:], append(opened, file), write)
	})
}

func (f *rdbFiles) append(file int, e snapshot.Entry) (err error) {
	if f.encoded, err = f.exporters[file].Append(f.encoded[:0], e); err != nil {
		return err
	}
	_, err = f.outs[file].Write(f.encoded)
	return err
}
