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

// redisFiles are the patterns of Redis's data files.
var redisFiles = []string{"*.rdb", "*.aof", "appendonlydir", "*.acl", "*.conf"}

// dataDirIn returns the node's data directory. If dir holds Redis's files, as the dir of a redis.conf may, the data
// directory is a subdirectory. It stays there even after Redis's files are removed. more are their configured names.
func dataDirIn(dir string, more ...string) (path string, inside bool, err error) {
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
		inside = inside || file.Name() == subdirectory || slices.Contains(more, file.Name())
		inside = inside || slices.ContainsFunc(redisFiles, func(pattern string) bool {
			fits, _ := filepath.Match(pattern, file.Name()) // the patterns are valid
			return fits
		})
	}
	if inside {
		dir = filepath.Join(dir, subdirectory)
	}
	return dir, inside, nil
}

const subdirectory = "shoal-data"

// nameIn returns the name of the node that owns a data directory, or the host name for a new one.
func nameIn(dir string) (string, error) {
	name, err := node.NameIn(vfs.Default, dir)
	if name == "" && err == nil {
		name, err = os.Hostname()
	}
	return name, err
}
