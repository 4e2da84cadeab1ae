package load

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"

	"shoal/internal/tool/migrate/aof"
)

// Only its manifest says which files of an append-only directory count. If that has been lost or lacks lines, some
// writes would be left out, or an older snapshot would be taken instead.

// partName matches the names of the files in an append-only directory, such as appendonly.aof.3.incr.aof.
var partName = regexp.MustCompile(`^(.*)\.(\d+)\.(base|incr)\.(rdb|aof)(\.gz|\.zst)?$`)

// logPart is what the name of a file in an append-only directory says.
type logPart struct {
	log         string // such as appendonly.aof
	number      int64
	incremental bool
}

func logPartOf(path string) (_ logPart, ok bool) {
	fields := partName.FindStringSubmatch(filepath.Base(path))
	if fields == nil {
		return logPart{}, false
	}
	number, _ := strconv.ParseInt(fields[2], 10, 64) // one that is too large counts as the largest
	return logPart{log: fields[1], number: number, incremental: fields[3] == "incr"}, true
}

// IsLogFile reports whether a file of this name belongs in an append-only directory.
func IsLogFile(name string) bool {
	return IsDataFile(name) && (extension(name) == ".manifest" || partName.MatchString(name))
}

// partsIn returns the paths in a directory that are named like parts of a log.
func partsIn(dir string) []string {
	names, _ := listData(dir) // a directory that cannot be listed has none
	isOther := func(path string) bool { return !IsLogFile(filepath.Base(path)) }
	return slices.DeleteFunc(slices.Concat(names[".rdb"], names[".aof"]), isOther)
}

// logDirectory is the default of Redis's appenddirname.
const logDirectory = "appendonlydir"

// refuseLostManifest fails if there may be parts of a log in or below a directory, in which no manifest was found.
func refuseLostManifest(dir string) error {
	dirs := []string{dir}
	entries, _ := os.ReadDir(dir) // the caller has read it
	for _, e := range entries {
		below := filepath.Join(dir, e.Name())
		dirs = append(dirs, below)
		if e.Name() != logDirectory {
			continue
		}
		if _, err := os.ReadDir(below); err != nil {
			return fmt.Errorf("%w: make that directory readable, or name a snapshot", err)
		}
	}
	for _, dir := range dirs {
		if paths := partsIn(dir); len(paths) > 0 {
			part, _ := logPartOf(paths[0])
			return fmt.Errorf("%s lacks its manifest: restore %s.manifest, or write it with the line \"file NAME seq "+
				"NUMBER type b\" for the base and one with \"type i\" for each incr file, or name a snapshot", dir,
				part.log)
		}
	}
	return nil
}

// refuseIncomplete fails if the manifest at a path lacks a file that may have data.
func refuseIncomplete(path string, m aof.Manifest) error {
	for _, file := range partsIn(filepath.Dir(path)) {
		name := filepath.Base(file)
		part, _ := logPartOf(file)
		if part.log+".manifest" != filepath.Base(path) || isEmptyFile(file) || accountsFor(m, name, part) {
			continue
		}
		kind := "b"
		if part.incremental {
			kind = "i"
		}
		return fmt.Errorf("%s does not list %s, so it seems to be incomplete: add the line \"file %[2]s seq %d type "+
			"%s\", or move that file away, in which case its data is not imported", path, name, part.number, kind)
	}
	if len(m.Files) == len(m.Incremental) && m.Incremental[0] > 1 {
		return fmt.Errorf("%s lists no base file, and its log begins at seq %d, so earlier writes are missing: "+
			"restore the base and its line, or name the incr file and add --partial", path, m.Incremental[0])
	}
	if seq, found := m.Gap(); found {
		return fmt.Errorf("%s lists no incr file with seq %d, but earlier and later ones, so writes are missing: "+
			"restore that file and its line, or renumber the later lines to import without those writes", path, seq)
	}
	return nil
}

// accountsFor reports whether a manifest lists a file, or that file is left from before a rewrite or from a failed one.
func accountsFor(m aof.Manifest, name string, part logPart) bool {
	isSame := func(listed string) bool { // one of the two may be a compressed copy
		other, ok := logPartOf(listed)
		return ok && other == part
	}
	if slices.ContainsFunc(m.Files, isSame) {
		return true
	}
	if part.incremental {
		hasBase := len(m.Files) > len(m.Incremental)
		return hasBase && slices.Contains(m.History, name) || m.PrecedesBase(part.number)
	}
	return slices.ContainsFunc(m.Files, func(listed string) bool {
		other, ok := logPartOf(listed)
		return !ok || !other.incremental
	})
}

func isEmptyFile(path string) bool {
	info, err := os.Stat(path)
	return err == nil && info.Size() == 0
}

// What a single file of a log is, for the user.
const (
	lacksEarlier = "a log, and lacks what was written before the last rewrite"
	lacksLater   = "a log, and lacks what was written after the last rewrite"
)

// wholeOf describes the log that a file belongs to, unless the file is all of it.
func wholeOf(path string) string {
	part, ok := logPartOf(path)
	if !ok {
		return ""
	}
	if part.incremental {
		return lacksEarlier
	}
	whole := lacksLater
	for _, other := range partsIn(filepath.Dir(path)) {
		later, _ := logPartOf(other)
		if later.log != part.log || !later.incremental {
			continue
		}
		if !isEmptyFile(other) {
			return lacksLater
		}
		whole = ""
	}
	return whole
}
