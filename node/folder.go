package node

import (
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strings"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// FolderMark is a file that says whose folder it is in. It comes first, before anything else is written there.
const FolderMark = "shoal"

// ClaimFolder makes the folder one of shoal's, if it is empty or does not exist, and refuses one that holds something
// else, of which nothing is touched.
func ClaimFolder(disk vfs.FS, dir string) error {
	names, err := disk.List(dir)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	if slices.Contains(names, FolderMark) {
		return nil
	}
	names = slices.DeleteFunc(names, func(name string) bool { return name == "lost+found" }) // of an empty file system
	if len(names) > 0 {
		slices.Sort(names)
		return fmt.Errorf("the folder %s holds something else than a node of shoal (%s): nothing in it was touched; "+
			"give --dir an empty folder", dir, strings.Join(names[:min(len(names), 3)], ", "))
	}
	if err := disk.MkdirAll(dir, 0o700); err != nil {
		return err
	}
	f, err := disk.Create(disk.PathJoin(dir, FolderMark), vfs.WriteCategoryUnspecified)
	if err != nil {
		return err
	}
	_, err = f.Write([]byte("This folder is the data and the identity of a node of shoal.\n"))
	err = errors.Join(err, f.Sync(), f.Close())
	if err != nil {
		return err
	}
	d, err := disk.OpenDir(dir)
	if err != nil {
		return err
	}
	return errors.Join(d.Sync(), d.Close())
}
