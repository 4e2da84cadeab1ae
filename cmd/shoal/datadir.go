package main

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"github.com/cockroachdb/pebble/v2/vfs"

	"shoal/internal/node"
)

// ofRedis are the files that a folder of Redis's may have.
var ofRedis = []string{"*.rdb", "*.aof", "appendonlydir", "*.acl", "*.conf"}

// dataFolder is where the node keeps its data. In a folder that holds Redis's own, which a redis.conf names, that is a
// folder inside. It stays where it is, whatever becomes of Redis's files.
func dataFolder(dir string) (folder string, inside bool, err error) {
	dir, err = filepath.Abs(dir)
	if err != nil {
		return "", false, err
	}
	list, err := os.ReadDir(dir)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return "", false, err
	}
	if node.IsDataDirectory(vfs.Default, dir) {
		return dir, false, nil
	}
	for _, file := range list {
		inside = inside || file.Name() == folderInside || slices.ContainsFunc(ofRedis, func(pattern string) bool {
			fits, _ := filepath.Match(pattern, file.Name()) // the patterns are in order
			return fits
		})
	}
	if inside {
		dir = filepath.Join(dir, folderInside)
	}
	return dir, inside, nil
}

const folderInside = "shoal-data"

// nameIn is the name of the node whose folder this is, or the host's for a new one.
func nameIn(dir string) (string, error) {
	name, err := node.NameIn(vfs.Default, dir)
	if name == "" && err == nil {
		name, err = os.Hostname()
	}
	return name, err
}
