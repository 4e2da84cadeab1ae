package sorted

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"sync/atomic"

	"shoal/engine/files"
	"shoal/engine/format"
	"shoal/internal/causal"
	"shoal/internal/loglimit"
	"shoal/ring"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/sstable"
)

// Store is the sorted store as one caller sees it: rows by name, in Pebble.
type Store struct {
	*database
	index      int // among the Stores of the database; see Divide
	Corruption corruption
	Holes      Holes
	Hidden     Hidden

	value    []byte       // scratch
	blocking atomic.Int64 // see BlockingReads
	quick    atomic.Int64 // lookups since the last slow one; see Quick
	ingests  atomic.Int64 // counts its own changes, each before Ingest returns
	chunks   []*Chunk     // oldest first
}

// database is what the Stores of one Pebble share.
type database struct {
	fs       *files.FS
	dir      string
	spill    string // directory for tables being built
	log      *slog.Logger
	fatal    func(error)
	holes    holeFile
	claims   claims
	suspects suspects
	files    tableFiles
	turn     chan struct{} // semaphore that serializes all changes
	header   header

	lock       *pebble.Lock
	DB         *pebble.DB // nil: closed
	cache      *pebble.Cache
	tables     sstable.WriterOptions
	made       atomic.Int64 // tables, since it was opened
	excisions  atomic.Int64 // by Repair
	corruptLog loglimit.Limit
	sharing    sharing

	layout      layout // see ExpectCheckpoints
	compactions *compactions
	closing     chan struct{} // see failures
	smallTables atomic.Bool   // see SetTight
}

// New returns an unopened sorted store in dir, which builds its tables in spill. fatal is called with any error after
// which nothing may be written.
func New(fs *files.FS, dir, spill string, log *slog.Logger, fatal func(error)) *Store {
	d := &database{
		fs: fs, dir: dir, spill: spill, log: log, fatal: fatal, turn: make(chan struct{}, 1),
		holes:    holeFile{fs: fs, dir: dir, writing: make(chan struct{}, 1)},
		layout:   layout{minLayers, maxTableBytes},
		suspects: suspects{signal: make(chan struct{}, 1), paths: map[string]bool{}},
	}
	d.holes.current.Store(&holeSet{of: make([]Spans, 1)})
	return d.newStore(0)
}

// ErrClosed is returned by calls on a closed store.
var ErrClosed = errors.New("engine: the store is closed")

// Lock keeps other processes out of the store. dataDir names the data directory in errors.
func (x *Store) Lock(dataDir string) error {
	lock, err := pebble.LockDirectory(x.dir, x.fs)
	if err != nil {
		if path := (*fs.PathError)(nil); errors.Is(err, fs.ErrPermission) || errors.As(err, &path) {
			return fmt.Errorf("engine: data directory %s cannot be locked: %w", dataDir, err)
		}
		return fmt.Errorf("engine: data directory %s is in use by another process (%w)", dataDir, err)
	}
	x.lock = lock
	return nil
}

// Open opens the locked store, with a block cache of cacheBytes and at most openTables open tables (0: the default).
func (x *Store) Open(cacheBytes int64, openTables int) error {
	if err := files.Empty(x.fs, x.spill); err != nil {
		return err
	}
	if err := x.holes.load(); err != nil {
		return err
	}
	if err := x.open(x.options(cacheBytes, openTables)); err != nil {
		return err
	}
	return x.loadHeader()
}

// OpenReadOnly is Open without any change to the directory. If Pebble never created a database there, the error wraps
// pebble.ErrDBDoesNotExist.
func (x *Store) OpenReadOnly(cacheBytes int64, openTables int) error {
	o := x.options(cacheBytes, openTables)
	o.ReadOnly = true
	return x.open(o)
}

func (x *Store) open(o *pebble.Options) error {
	o.EnsureDefaults()
	x.cache = pebble.NewCache(o.CacheSize)
	defer x.cache.Unref() // the database has its own reference
	o.Cache = x.cache
	db, err := x.openPebble(o)
	if err != nil {
		return fmt.Errorf("open %s: %w", x.dir, Unreadable(err))
	}
	x.DB, x.tables = db, o.MakeWriterOptions(0, db.TableFormat())
	x.files = tableFiles{x.fs, o.MakeReaderOptions()}
	return nil
}

// Closed reports whether the store is not open.
func (x *Store) Closed() bool { return x.DB == nil }

// Close closes the store; the lock stays. The store may be closed already.
func (x *Store) Close() error {
	if x.DB == nil {
		return nil
	}
	defer x.sharing.end()()
	close(x.closing)
	err := x.DB.Close()
	x.DB = nil
	return err
}

// Unlock releases the directory lock.
func (x *Store) Unlock() error {
	if x.lock == nil {
		return nil
	}
	err := x.lock.Close()
	x.lock = nil
	return err
}

// Iter returns an iterator over the names in [from, to). Pass its errors through Unreadable.
func (x *Store) Iter(from, to []byte) (*pebble.Iterator, error) {
	if len(from) == 0 { // in a build with the race detector, Pebble panics on an empty key that is not nil
		from = nil
	}
	it, err := x.newIter(&pebble.IterOptions{LowerBound: from, UpperBound: to})
	if err != nil {
		return nil, Unreadable(err)
	}
	return it, nil
}

// MayHave is false when there is certainly no name in [from, to).
func (x *Store) MayHave(from, to []byte) bool {
	it, err := x.Iter(from, to)
	if err != nil {
		return true
	}
	found := it.First()
	return errors.Join(it.Error(), it.Close()) != nil || found
}

// DiskBytes returns the size of the store's files. It waits while Pebble fsyncs its manifest.
func (x *Store) DiskBytes() int64 { return int64(x.DB.Metrics().DiskSpaceUsage()) }

// Load returns the sealed value of a row in Pebble, verified, nil when there is none. It is valid until the next load.
func (x *Store) Load(name []byte) ([]byte, error) {
	if x.Closed() {
		return nil, ErrClosed
	}
	if x.Hidden.hasName(name) {
		return nil, nil
	}
	if c, rows := x.chunkAt(name); c != nil {
		if len(rows) == 0 || !bytes.Equal(rows[0].name, name) {
			return nil, x.Holes.absent(name)
		}
		return rows[0].value, nil
	}
	x.blocking.Add(1)
	v, closer, err := x.get(x.DB, name)
	if errors.Is(err, pebble.ErrNotFound) {
		return nil, x.Holes.absent(name)
	}
	if err != nil {
		if IsCorrupt(err) {
			x.Corruption.Note(name)
		}
		return nil, Unreadable(err)
	}
	x.value = causal.AppendBytes(x.value[:0], v)
	if err := closer.Close(); err != nil {
		return nil, err
	}
	if _, err := format.Unseal(name, x.value); err != nil {
		x.Corruption.Count()
		x.Corruption.Note(name)
		return nil, err
	}
	return x.value, nil
}

// Scan iterates over the rows of one partition in [from, to); from must begin with a slot. Values are sealed, verified
// and valid only during the call. After an unreadable block it continues with the next slot, doubling the step while it
// finds nothing readable, so a corrupt index costs a few attempts instead of one per slot. If it has skipped no
// block but has passed a hole, the error wraps causal.ErrHole.
func (x *Store) Scan(from, to []byte, fn func(name, value []byte, err error) bool) error {
	if x.Hidden.hasName(from) {
		return nil
	}
	passed, visit := Span{from, to}, fn
	if x.Holes.Spans().Overlaps(passed) {
		visit = func(name, value []byte, err error) bool {
			more := fn(name, value, err)
			if !more {
				passed.To = bytes.Clone(name)
			}
			return more
		}
	}
	err := x.scan(from, to, visit)
	if err == nil && x.Holes.Spans().Overlaps(passed) {
		return errHole
	}
	return err
}

func (x *Store) scan(from, to []byte, fn func(name, value []byte, err error) bool) error {
	if from = x.scanChunks(from, to, fn); from == nil {
		return nil
	}
	var skipped error
	for step := 1; ; step *= 2 {
		last, progress, err := x.scanUntilCorrupt(from, to, fn)
		if err == nil {
			return skipped
		}
		skipped = err // only the last error is returned
		if progress {
			step = 1
		}
		slot := int(binary.BigEndian.Uint16(last[3:])) + step
		if !IsCorrupt(err) || slot >= ring.Slots {
			return skipped
		}
		from = binary.BigEndian.AppendUint16(last[:3:3], uint16(slot))
		if bytes.Compare(from, to) >= 0 {
			return skipped
		}
	}
}

// scanUntilCorrupt scans [from, to) and returns the first error, with the last name before it.
func (x *Store) scanUntilCorrupt(
	from, to []byte, fn func(name, value []byte, err error) bool,
) (last []byte, progress bool, err error) {
	last = append(make([]byte, 0, 64), from...)
	it, err := x.Iter(from, to)
	if err != nil {
		x.Corruption.Note(last)
		return last, false, err
	}
	for ok := it.First(); ok && err == nil; ok = it.Next() {
		var value []byte
		last, progress = append(last[:0], it.Key()...), true
		if value, err = it.ValueAndErr(); err != nil {
			break
		}
		_, bad := format.Unseal(last, value)
		if bad != nil {
			x.Corruption.Count()
			x.Corruption.Note(last)
		}
		if !fn(last, value, bad) {
			break
		}
	}
	if err == nil {
		err = it.Error()
	}
	x.CountBlocking(it)
	if cerr := it.Close(); err == nil {
		err = cerr
	}
	if err != nil {
		if IsCorrupt(err) {
			x.Corruption.Note(last)
		}
		err = Unreadable(err)
	}
	return last, progress, err
}

// Unreadable wraps a Pebble error, adding ErrUnreadable if it indicates corruption.
func Unreadable(err error) error {
	if IsCorrupt(err) {
		return fmt.Errorf("engine: %w: %w", format.ErrUnreadable, err)
	}
	return fmt.Errorf("engine: %w", err)
}
