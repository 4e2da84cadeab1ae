package engine

import (
	"errors"
	"io/fs"
	"strings"

	"shoal/engine/files"
	"shoal/engine/wal"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// listLogs returns the stores that have a subdirectory for their log.
func listLogs(disk vfs.FS, dir string) (ids []storeID, _ error) {
	names, err := disk.List(disk.PathJoin(dir, logDir))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	for _, name := range names {
		if id, ok := parseStoreID(name); ok {
			ids = append(ids, id)
		}
	}
	return ids, nil
}

// mostStores returns the highest number of stores that one of some logs belongs to, and at least 1.
func mostStores(logs []storeID) int {
	most := 1
	for _, id := range logs {
		most = max(most, id.count)
	}
	return most
}

// arrangeLogs creates the directories of count stores, and removes the files of any other number of stores. The
// removal is durable before one of the stores writes: for a single store, wal.Log.Settle sees to that.
func arrangeLogs(disk vfs.FS, dir string, count int) error {
	logs, err := listLogs(disk, dir)
	if err != nil {
		return err
	}
	for _, id := range logs {
		if id.count == count {
			continue
		}
		if err := removeLog(disk, dir, id); err != nil {
			return err
		}
	}
	if count == 1 {
		return nil
	}
	if err := removeLog(disk, dir, soleStore); err != nil {
		return err
	}
	for _, id := range storeIDs(count) {
		if err := files.MakeDirs(disk, id.logPath(disk, dir), id.countsPath(disk, dir)); err != nil {
			return err
		}
	}
	return files.SyncDir(disk, soleStore.countsPath(disk, dir))
}

// removeLog removes a store's log, row files and saved counts. Segments that were set aside move to the directory of
// all logs.
func removeLog(disk vfs.FS, dir string, id storeID) error {
	all, own, counts := soleStore.logPath(disk, dir), id.logPath(disk, dir), id.countsPath(disk, dir)
	if err := files.Empty(disk, counts); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	names, err := disk.List(own)
	if err != nil {
		return err
	}
	for _, name := range names {
		segment, aside := strings.CutSuffix(name, wal.CorruptSuffix)
		switch path := disk.PathJoin(own, name); {
		case aside && id != soleStore:
			err = disk.Rename(path, disk.PathJoin(all, segment+"."+id.String()+wal.CorruptSuffix))
		case id != soleStore || isLogFile(name):
			err = disk.Remove(path)
		}
		if err != nil {
			return err
		}
	}
	if id == soleStore {
		return nil
	}
	if err := disk.Remove(own); err != nil {
		return err
	}
	return wal.BoundAside(disk, all)
}

// isLogFile reports whether a name is that of a segment or a row file.
func isLogFile(name string) bool {
	name = strings.TrimSuffix(name, ".new")
	return strings.HasSuffix(name, files.SegmentSuffix) || strings.HasSuffix(name, files.RowSuffix)
}
