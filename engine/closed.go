package engine

import (
	"errors"
	"io/fs"

	"shoal/engine/files"
	"shoal/engine/wal"
)

// The functions in this file work on a directory that is not open, with any number of stores. If Open fails because of
// corruption, the caller can use them to start over, provided that it knows that other nodes hold copies of everything.

// Peek reads a metadata value (see Meta) from a directory that is not open. It returns nil if there is none.
func Peek(o Options, key string) ([]byte, error) {
	o.defaults()
	m, err := openMeta(o.FS, o.FS.PathJoin(o.Dir, "meta"))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	return m.values[key], m.corrupt[key]
}

// SetAside renames the rows and the logs of a directory that Open found unreadable, replacing what an earlier call
// set aside. The metadata stays, so the next Open creates empty stores with it, whose replicas need a full sync. The
// change is durable on return.
func SetAside(o Options) error {
	o.defaults()
	for _, name := range []string{"rows", "log"} {
		from := o.FS.PathJoin(o.Dir, name)
		to := from + wal.CorruptSuffix
		if err := o.FS.RemoveAll(to); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
		if err := o.FS.Rename(from, to); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	return files.SyncDir(o.FS, o.Dir)
}

// Erase empties a directory that is not open. The metadata is removed last, so after an interruption the caller still
// finds it and erases again.
func Erase(o Options) error {
	o.defaults()
	for _, name := range []string{
		"rows", "rows" + wal.CorruptSuffix, "log", "log" + wal.CorruptSuffix, "spill", countsDir, oldCountsFile,
		runFile, "meta",
	} {
		if err := o.FS.RemoveAll(o.FS.PathJoin(o.Dir, name)); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
		if err := files.SyncDir(o.FS, o.Dir); err != nil {
			return err
		}
	}
	return nil
}
