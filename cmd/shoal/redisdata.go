package main

import (
	"os"
	"path/filepath"
	"slices"

	"shoal/internal/rdb"
)

// redisData lists the snapshots and append-only files of Redis in a directory. more are their configured names.
func redisData(dir string, more ...string) (names []string) {
	list, _ := os.ReadDir(dir) // an unreadable directory produces no warning
	for _, file := range list {
		name := file.Name()
		if ext := filepath.Ext(name); ext == ".rdb" || ext == ".aof" || name == "appendonlydir" ||
			slices.Contains(more, name) {
			names = append(names, name)
		}
	}
	return names
}

// redisFileNames returns the names that the configuration gives to Redis's data.
func (s *settings) redisFileNames() []string {
	return []string{s.Lookup("dbfilename").Value.String(), s.Lookup("appenddirname").Value.String()}
}

// isOwnExport reports whether BGSAVE or shoal export wrote a file.
func isOwnExport(path string) bool {
	f, err := os.Open(path)
	if err != nil {
		return false
	}
	defer f.Close()
	return rdb.IsOwnFile(f)
}

// warnOfRedisData tells an operator who replaces redis-server that its data is not loaded. Redis looks for it in dir,
// which is the working directory by default. dataDir is where the node keeps its own.
func (s *settings) warnOfRedisData(dataDir string) {
	var dirs []string
	for _, dir := range []string{s.Dir, "."} {
		if dir, err := filepath.Abs(dir); err == nil && !slices.Contains(dirs, dir) {
			dirs = append(dirs, dir)
		}
	}
	for _, dir := range dirs {
		names := redisData(dir, s.redisFileNames()...)
		names = slices.DeleteFunc(names, func(name string) bool { return isOwnExport(filepath.Join(dir, name)) })
		if len(names) > 0 {
			s.Log.Warn("the directory holds Redis's data files, which a node does not load: run shoal import for that",
				"in", dir, "files", names, "dir", dataDir)
		}
	}
}
