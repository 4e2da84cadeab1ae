package engine

import (
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"strings"
	"sync"

	"shoal/engine/files"
	"shoal/engine/format"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// metaFiles stores a few small values (identity, cluster map, acceptor state), each in its own file that is replaced
// atomically. They are written rarely and must reach the disk at once, even while the log is busy or full.
type metaFiles struct {
	fs   vfs.FS
	dir  string
	turn chan struct{} // semaphore that serializes writers

	mu      sync.Mutex
	values  map[string][]byte
	corrupt map[string]error
}

const metaSuffix = ".meta"

func openMeta(disk vfs.FS, dir string) (*metaFiles, error) {
	m := &metaFiles{
		fs: disk, dir: dir, turn: make(chan struct{}, 1), values: map[string][]byte{}, corrupt: map[string]error{},
	}
	names, err := disk.List(dir)
	if err != nil {
		return nil, err
	}
	for _, name := range names {
		digits, ok := strings.CutSuffix(name, metaSuffix)
		key, err := hex.DecodeString(digits)
		if !ok || err != nil {
			continue
		}
		if err := m.read(string(key), name); err != nil {
			return nil, err
		}
	}
	return m, nil
}

func (m *metaFiles) read(key, name string) error {
	f, err := m.fs.Open(m.fs.PathJoin(m.dir, name))
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	b, err := io.ReadAll(f)
	if cerr := f.Close(); err == nil {
		err = cerr
	}
	if err != nil {
		return err
	}
	if b, err = format.Unseal(format.AppendMeta(nil, key), b); err != nil {
		m.corrupt[key] = err
		return nil
	}
	m.values[key] = b
	return nil
}

func (m *metaFiles) write(key string, value []byte) error {
	m.turn <- struct{}{}
	defer func() { <-m.turn }()
	b := append(make([]byte, format.SealSize, format.SealSize+len(value)), value...)
	format.Seal(format.AppendMeta(nil, key), b)
	if err := files.Replace(m.fs, m.dir, hex.EncodeToString([]byte(key))+metaSuffix, b); err != nil {
		return err
	}
	m.mu.Lock()
	m.values[key] = append([]byte{}, value...) // not b, which vfs.File.Write may modify
	delete(m.corrupt, key)
	m.mu.Unlock()
	return nil
}

// Meta returns a metadata value (identity, cluster map, acceptor state), or nil if there is none. It is safe for
// concurrent use. The value must not be modified.
func (s *shared) Meta(key string) ([]byte, error) {
	s.meta.mu.Lock()
	v, err := s.meta.values[key], s.meta.corrupt[key]
	s.meta.mu.Unlock()
	if err != nil {
		s.database.Corruption.Count()
		return nil, fmt.Errorf("meta %q: %w", key, err)
	}
	return v, nil
}

// SetMeta stores a metadata value and fsyncs it, regardless of the durability setting. It is safe for concurrent use.
func (s *shared) SetMeta(key string, value []byte) error {
	if err := s.failure(); err != nil {
		return err
	}
	if err := s.meta.write(key, value); err != nil {
		return fmt.Errorf("engine: meta %q: %w", key, err)
	}
	return s.failure()
}
