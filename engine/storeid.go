package engine

import (
	"fmt"

	"shoal/engine/format"
	"shoal/ring"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// storeID names one of the count stores of a directory, and with it the files and metadata that belong to that store:
//
//	               the only store   store 2 of 4
//	log, row files log              log/4-2
//	saved counts   expiries         log/4-2/expiries
//	mark           spilled          spilled/4-2
//	page counter   pages            pages/4-2
type storeID struct{ index, count int }

var soleStore = storeID{0, 1}

const logDir = "log"

// storeSet has a bit for each store.
type storeSet uint32

const allStores storeSet = 1<<ring.MaxSpans - 1

func storeIDs(count int) []storeID {
	ids := make([]storeID, count)
	for i := range ids {
		ids[i] = storeID{i, count}
	}
	return ids
}

// parseStoreID is the inverse of String, for one of several stores.
func parseStoreID(name string) (id storeID, ok bool) {
	if _, err := fmt.Sscanf(name, "%d-%d", &id.count, &id.index); err != nil {
		return storeID{}, false
	}
	return id, id.count > 1 && ring.ValidSpanCount(id.count) && id.index >= 0 && id.index < id.count &&
		id.String() == name
}

func (id storeID) String() string { return fmt.Sprintf("%d-%d", id.count, id.index) }

func (id storeID) bit() storeSet { return 1 << id.index }

func (id storeID) logPath(disk vfs.FS, dir string) string {
	if id == soleStore {
		return disk.PathJoin(dir, logDir)
	}
	return disk.PathJoin(dir, logDir, id.String())
}

func (id storeID) countsPath(disk vfs.FS, dir string) string {
	if id != soleStore {
		dir = id.logPath(disk, dir)
	}
	return disk.PathJoin(dir, countsDir)
}

func (id storeID) markName() []byte { return id.metaName("spilled") }

func (id storeID) counterName() []byte { return id.metaName("pages") }

func (id storeID) metaName(key string) []byte {
	if id != soleStore {
		key += "/" + id.String()
	}
	return format.AppendMeta(nil, key)
}

// owns reports whether a partition belongs to the store. It may be called only during Open.
func (s *base) owns(p ring.Partition) bool {
	return s.id == soleStore || s.opt.ThreadOf(p, s.id.count) == s.id.index
}

// checkAssigned fails if Options.ThreadOf gives a partition to none of several stores.
func (s *base) checkAssigned(p ring.Partition) error {
	if index := s.opt.ThreadOf(p, s.id.count); index < 0 || index >= s.id.count {
		return fmt.Errorf("engine: partition %d is assigned to store %d, but there are %d", p, index, s.id.count)
	}
	return nil
}
