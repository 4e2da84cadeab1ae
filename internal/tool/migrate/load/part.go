package load

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"strconv"

	"github.com/klauspost/compress/gzip"
	"github.com/klauspost/compress/zstd"

	"shoal/internal/rdb"
)

// part is one open file: a snapshot, commands, or a snapshot followed by commands.
type part struct {
	name string
	file *os.File
	in   *io.SectionReader // what the file held when it was opened; a running server may append more

	from, to int64 // where its commands are; Files.Check finds that out
}

// openPart opens a file. It decompresses a gzip or zstd file into a temporary one, because values are read repeatedly.
func openPart(path string) (*part, error) {
	file, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	p := &part{name: path, file: file}
	if err := p.decompress(); err != nil {
		p.close()
		return nil, p.located(err)
	}
	info, err := p.file.Stat()
	if err != nil {
		p.close()
		return nil, err
	}
	p.in = io.NewSectionReader(p.file, 0, info.Size())
	return p, nil
}

func (p *part) close() { _ = p.file.Close() } // it was only read

func (p *part) located(err error) error { return fmt.Errorf("%s: %w", p.name, err) }

func (p *part) decompress() error {
	content, err := decompressor(p.file)
	if content == nil {
		return err
	}
	defer content.Close()
	plain, err := os.CreateTemp("", "shoal-import-")
	if err != nil {
		return fmt.Errorf("cannot decompress it: %w; TMPDIR chooses the directory", err)
	}
	compressed := p.file
	defer compressed.Close()
	p.file = plain
	if err := os.Remove(plain.Name()); err != nil { // it lasts while it is open
		return err
	}
	_, err = io.Copy(plain, content)
	if errors.As(err, new(*os.PathError)) {
		return fmt.Errorf("cannot decompress it: %w; TMPDIR chooses the directory", err)
	}
	if err != nil {
		return fmt.Errorf("the compressed file is truncated or corrupt: %w", err)
	}
	return nil
}

// decompressor returns the content of a compressed file, and nil for any other.
func decompressor(file *os.File) (io.ReadCloser, error) {
	magic := make([]byte, 4)
	_, _ = file.ReadAt(magic, 0) // a shorter file is not compressed, and a failure recurs when the file is read
	switch {
	case bytes.HasPrefix(magic, []byte{0x1f, 0x8b}):
		r, err := gzip.NewReader(file)
		if err != nil {
			return nil, fmt.Errorf("the compressed file is truncated or corrupt: %w", err)
		}
		return r, nil
	case bytes.Equal(magic, []byte{0x28, 0xb5, 0x2f, 0xfd}):
		r, err := zstd.NewReader(file)
		if err != nil {
			return nil, err
		}
		return r.IOReadCloser(), nil
	}
	return nil, nil
}

// endMark is the length of what redis-cli --rdb - leaves after a snapshot.
const endMark = 40

// hasSnapshotAfter reports whether a second snapshot follows the one that ends at an offset.
func (p *part) hasSnapshotAfter(end int64) bool {
	isAt := func(offset int64) bool { return rdb.IsFile(io.NewSectionReader(p.in, offset, p.in.Size())) }
	return isAt(end) || isAt(end+endMark)
}

// takenAt returns the Unix time at which a snapshot was taken, or 0 if it does not say.
func (p *part) takenAt() int64 {
	at, _ := strconv.ParseInt(p.aux("ctime"), 10, 64)
	return at
}

// aux returns one of the facts at the start of an RDB file, or "".
func (p *part) aux(name string) string {
	file, err := rdb.Open(p.in)
	for record := (rdb.Record{Type: rdb.AuxRecord}); err == nil && record.Type == rdb.AuxRecord; {
		if record, err = file.Next(); record.Type == rdb.AuxRecord && string(record.Name) == name {
			return string(record.Text)
		}
	}
	return ""
}
