package node

import (
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"slices"
	"strings"

	"github.com/cockroachdb/pebble/v2/vfs"

	"shoal/engine/files"
	"shoal/engine/format1"
)

// DataDirMarker is the marker file of a data directory. It is the first file written to a new one.
const DataDirMarker = "shoal"

// IsDataDirectory reports whether a node has used the directory. The first release wrote no marker file.
func IsDataDirectory(disk vfs.FS, dir string) bool {
	_, err := disk.Stat(disk.PathJoin(dir, DataDirMarker))
	return err == nil || format1.HoldsStore(disk, dir)
}

// ClaimDataDir marks dir as a data directory if it is empty or does not exist, and refuses one that holds something
// else without touching it. A directory of the first release is accepted, and gets its marker once it is migrated.
func ClaimDataDir(disk vfs.FS, dir string) error {
	names, err := disk.List(dir)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	if slices.Contains(names, DataDirMarker) {
		return nil
	}
	names = slices.DeleteFunc(names, func(name string) bool { return name == "lost+found" }) // of an empty file system
	if format1.HoldsStore(disk, dir) {
		if old, err := format1.Needed(disk, dir); old || err != nil {
			return err
		}
	} else if len(names) > 0 {
		slices.Sort(names)
		return fmt.Errorf("the directory %s is not a shoal data directory and not empty (%s): nothing in it was "+
			"touched; give --dir an empty directory", dir, strings.Join(names[:min(len(names), 3)], ", "))
	}
	if err := disk.MkdirAll(dir, 0o700); err != nil {
		return err
	}
	f, err := disk.Create(disk.PathJoin(dir, DataDirMarker), vfs.WriteCategoryUnspecified)
	if err != nil {
		return err
	}
	_, err = f.Write([]byte("This directory holds the data and the identity of a shoal node.\n"))
	if err = errors.Join(err, f.Sync(), f.Close()); err != nil {
		return err
	}
	return files.SyncDir(disk, dir)
}

// migrate converts a data directory of the first release and leaves any other directory alone. The conversion cannot
// be undone, so a directory that belongs to another node is refused first.
func migrate(disk vfs.FS, dir, name string, log *slog.Logger) error {
	if !format1.HoldsStore(disk, dir) {
		return nil
	}
	if needed, err := format1.Needed(disk, dir); !needed {
		return err
	}
	if owner, err := NameIn(disk, dir); err == nil && owner != "" && owner != name {
		return wrongName(dir, owner, name)
	}
	return format1.Migrate(disk, dir, log)
}
