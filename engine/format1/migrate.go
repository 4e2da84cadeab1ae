package format1

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"sync/atomic"
	"time"

	"shoal/engine/files"
	"shoal/engine/format"
	"shoal/engine/sorted"

	"github.com/cockroachdb/pebble/v2/vfs"
)

const (
	stagedSuffix = ".migrating"

	batchBytes   = 16 << 20 // of rows that are sorted in memory
	cacheBytes   = 4 << 20
	openTables   = 64
	reserveBytes = 32 << 20 // stay free on the disk
)

// Migrate converts a directory for which Needed is true, or completes a migration that a crash interrupted. Its error
// says in which state the directory is and what to do. It wraps ErrCorrupt or files.ErrFull if that is the cause.
func Migrate(disk vfs.FS, dir string, log *slog.Logger) error {
	return newMigration(disk, dir, log, batchBytes).run()
}

type migration struct {
	fs    *files.FS
	dir   directory
	log   *slog.Logger
	batch int
	fatal atomic.Pointer[error] // the first failed fsync or fatal error of Pebble
}

func newMigration(disk vfs.FS, dir string, log *slog.Logger, batch int) *migration {
	m := &migration{log: log, batch: batch}
	m.fs = files.New(disk, disk.PathJoin(dir, "ballast"), m.fail)
	m.dir = directory{m.fs, dir}
	return m
}

func (m *migration) fail(err error) { m.fatal.CompareAndSwap(nil, &err) }

func (m *migration) run() error {
	began := time.Now()
	r, err := m.dir.readRun()
	if err == nil && r.format != formatMigrating {
		err = m.prepare()
	}
	if err != nil {
		return m.explain(err)
	}
	if err := m.install(); err != nil {
		return fmt.Errorf("the migration of the data directory %s was interrupted: %w. Remove the cause and start "+
			"this version again to complete it", m.dir.path, err)
	}
	m.log.Info("migrated the data directory to format 2", "dir", m.dir.path,
		"took", time.Since(began).Round(time.Millisecond))
	return nil
}

// explain adds the remedy to an error of prepare.
func (m *migration) explain(err error) error {
	remedy := "Its data is unchanged; remove the cause and start again"
	switch {
	case errors.Is(err, ErrCorrupt):
		remedy = "Nothing was changed; restore it from a backup, or start the node with an empty directory and " +
			"--join to sync from the other members"
	case files.IsDiskFull(err):
		err = fmt.Errorf("%w: %w", files.ErrFull, err)
		fallthrough
	case errors.Is(err, files.ErrFull):
		remedy = "Its data is unchanged; free some disk space and start again"
	}
	return fmt.Errorf("the data directory %s cannot be migrated from format 1: %w. %s", m.dir.path, err, remedy)
}

func (m *migration) sortedStore(name string) *sorted.Store {
	return sorted.New(m.fs, m.dir.join(name), m.dir.join(spillDir), m.log, m.fail)
}

// prepare verifies the directory, stages its translation and commits to it.
func (m *migration) prepare() (err error) {
	src := &source{fs: m.fs, dir: m.dir, rows: m.sortedStore(rowsDir)}
	if err := src.rows.Lock(m.dir.path); err != nil {
		return err
	}
	defer func() { err = errors.Join(err, src.rows.Close(), src.rows.Unlock()) }()
	if src.run, err = m.dir.readRun(); err != nil || src.run.format == formatMigrating {
		return err
	}
	if needed, err := Needed(m.fs, m.dir.path); !needed { // another process was faster
		return err
	}
	m.log.Info("the data directory has format 1: verifying it before the migration", "dir", m.dir.path)
	if err := src.open(); err != nil {
		return err
	}
	found, err := src.verify()
	if err != nil {
		return err
	}
	if found.otherDatabase != nil {
		m.log.Warn("keys that begin with the internal prefix of a database move to that database and lose the prefix",
			"example", fmt.Sprintf("%.80q", found.otherDatabase))
	}
	m.log.Info("converting the data directory", "dir", m.dir.path, "bytes", found.bytes)
	err = m.stage(src, found)
	if fatal := m.fatal.Load(); fatal != nil {
		err = cmp.Or(err, *fatal)
	}
	if err != nil {
		return errors.Join(err, m.discardStaged())
	}
	committed := src.run
	committed.format = formatMigrating
	if found.torn { // the torn record may have been acknowledged, and the engine will no longer see it
		committed.flags |= runTailLost
	}
	return m.dir.writeRun(committed)
}

// staged lists what a migration replaces, relative to the data directory.
func (m *migration) staged() []string {
	return []string{
		rowsDir, logDir, m.fs.PathJoin(metaDir, metaFile(metaMap)), m.fs.PathJoin(metaDir, metaFile(metaAcceptor)),
	}
}

func (m *migration) discardStaged() error {
	for _, name := range m.staged() {
		if err := m.remove(name + stagedSuffix); err != nil {
			return err
		}
	}
	return nil
}

// remove durably removes a file or a directory, if it exists.
func (m *migration) remove(name string) error {
	path := m.dir.join(name)
	if err := m.fs.RemoveAll(path); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return files.SyncDir(m.fs, m.fs.PathDir(path))
}

// room fails if writing n bytes would leave less than the reserve free.
func (m *migration) room(bytes int64) error {
	usage, err := m.fs.GetDiskUsage(m.dir.path)
	if need := uint64(bytes) + reserveBytes; err == nil && usage.AvailBytes < need {
		return fmt.Errorf("%w: %d MiB are free and %d MiB are needed",
			files.ErrFull, usage.AvailBytes>>20, (need+1<<20-1)>>20)
	}
	return nil // if the file system does not report its free space, a write will fail instead
}

// stage durably writes the translation next to the originals.
func (m *migration) stage(src *source, found survey) error {
	if err := m.discardStaged(); err != nil {
		return err
	}
	if err := m.room(found.bytes); err != nil {
		return err
	}
	if err := files.MakeDirs(m.fs, m.dir.path,
		m.dir.join(rowsDir+stagedSuffix), m.dir.join(logDir+stagedSuffix), m.dir.join(spillDir)); err != nil {
		return err
	}
	if err := m.stageRows(src); err != nil {
		return err
	}
	if err := m.stageLog(src); err != nil {
		return err
	}
	for _, file := range found.meta {
		if err := files.Replace(m.fs, m.dir.join(metaDir), string(file.name)+stagedSuffix, file.value); err != nil {
			return err
		}
	}
	return nil
}

func (m *migration) stageRows(src *source) (err error) {
	store := m.sortedStore(rowsDir + stagedSuffix)
	if err := store.Lock(m.dir.path); err != nil {
		return err
	}
	defer func() { err = errors.Join(err, store.Close(), store.Unlock()) }()
	if err := store.Open(cacheBytes, openTables); err != nil {
		return err
	}
	w := rowWriter{store: store, room: m.room, limit: m.batch}
	if err := src.eachRow(w.add); err != nil {
		return err
	}
	return w.flush()
}

func (m *migration) stageLog(src *source) error {
	w := logWriter{dir: directory{m.fs, m.dir.join(logDir + stagedSuffix)}}
	_, err := src.eachRecord(func(*format.Entry) {}, w.add)
	if err = errors.Join(err, w.close()); err != nil {
		return err
	}
	return files.SyncDir(m.fs, w.dir.path)
}

// install moves what is staged into place. Every step can be repeated after a crash. The lock is a file in the new
// sorted store, so it is held across that store's rename.
func (m *migration) install() (err error) {
	lock := m.sortedStore(rowsDir)
	if waiting, err := m.dir.has(rowsDir + stagedSuffix); err != nil {
		return err
	} else if waiting {
		lock = m.sortedStore(rowsDir + stagedSuffix)
	}
	if err := lock.Lock(m.dir.path); err != nil {
		return err
	}
	defer func() { err = errors.Join(err, lock.Unlock()) }()
	r, err := m.dir.readRun()
	if err != nil || r.format != formatMigrating { // another process was faster
		return err
	}
	if err := files.SyncDir(m.fs, m.dir.path); err != nil { // a killed process may not have synced the commit
		return err
	}
	for _, name := range m.staged() {
		if err := m.replace(name); err != nil {
			return err
		}
	}
	if err := m.remove(countsFile); err != nil {
		return err
	}
	r.format = formatNew
	return m.dir.writeRun(r)
}

// replace durably renames a staged file or directory over its original, unless that has been done.
func (m *migration) replace(name string) error {
	waiting, err := m.dir.has(name + stagedSuffix)
	if err == nil && waiting {
		if err = m.remove(name); err == nil {
			err = m.fs.Rename(m.dir.join(name+stagedSuffix), m.dir.join(name))
		}
	}
	if err != nil {
		return err
	}
	return files.SyncDir(m.fs, m.fs.PathDir(m.dir.join(name)))
}
