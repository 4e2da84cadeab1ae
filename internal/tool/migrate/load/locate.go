package load

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"shoal/internal/rdb"
	"shoal/internal/tool/migrate/aof"
)

const maxManifest = 1 << 20

// found is the files that hold the data at a path.
type found struct {
	paths  []string // in the order in which they are loaded
	shards bool     // they are the snapshots of several servers
	partOf string   // what they are only a part of, if that is known
}

// locate finds the data at a path.
func locate(path string) (found, error) {
	info, err := os.Stat(path)
	switch {
	case err != nil:
		return found{}, err
	case info.IsDir():
		files, err := locateIn(path)
		if err != nil {
			return found{}, err
		}
		return files, refuseNewerSnapshot(path, files)
	case !info.Mode().IsRegular():
		return found{}, fmt.Errorf("%s is not a regular file", path)
	case extension(path) != ".manifest":
		return found{paths: []string{path}, partOf: wholeOf(path)}, nil
	case filepath.Ext(path) != ".manifest":
		return found{}, fmt.Errorf("%s is compressed: decompress the files of its directory", path)
	case info.Size() > maxManifest:
		return found{}, fmt.Errorf("%s is too large for a manifest", path)
	}
	text, err := os.ReadFile(path)
	if err != nil {
		return found{}, err
	}
	manifest, err := aof.ParseManifest(string(text))
	if err != nil {
		return found{}, fmt.Errorf("%s: %w", path, err)
	}
	var files []string
	for _, name := range manifest.Files {
		files = append(files, filepath.Join(filepath.Dir(path), name))
	}
	return found{paths: files}, refuseIncomplete(path, manifest)
}

// locateIn finds the data in an append-only directory, a data directory or a directory of snapshots.
func locateIn(dir string) (found, error) {
	names, err := listData(dir)
	if err != nil {
		return found{}, err
	}
	logs, snapshots := names[".manifest"], names[".rdb"]
	if len(logs) > 0 {
		snapshots = nil // it is the base
	} else if logs = manifestsBelow(dir); len(logs) == 0 {
		if err := refuseLostManifest(dir); err != nil {
			return found{}, err
		}
		logs = names[".aof"]
	}
	switch all := slices.Concat(logs, snapshots); {
	case len(all) == 0:
		return found{}, fmt.Errorf("%s holds no .rdb file, .aof file or append-only directory: name the file if it "+
			"has another name", dir)
	case len(logs) == 0 && len(snapshots) > 1:
		return found{paths: snapshots, shards: true}, nil
	case len(logs) > 1 || len(snapshots) > 1:
		return found{}, fmt.Errorf("%s holds several data sets: name one of %s", dir, strings.Join(all, ", "))
	case len(all) == 1:
		return locate(all[0])
	}
	return newer(logs[0], snapshots[0])
}

// newer chooses between the append-only files and the snapshot of a data directory. Either may be left from an earlier
// setup. The commands of a log have no times, and copying a file may have made it look recent.
func newer(log, snapshot string) (found, error) {
	files, err := locate(log)
	if err != nil {
		return found{}, err
	}
	first, last := files.paths[0], files.paths[len(files.paths)-1]
	taken := takenAt(snapshot)
	switch {
	case taken == 0:
		return found{}, fmt.Errorf("the files do not show whether %s or %s is newer, because the second is unreadable "+
			"or has no time: name the first if the server ran with appendonly yes, and otherwise the second", log,
			snapshot)
	case takenAt(first) >= taken:
		return files, nil
	case changedBefore(last, taken):
		return found{paths: []string{snapshot}}, nil
	case changedBefore(first, taken): // so the files have kept their times
		return files, nil
	}
	return found{}, fmt.Errorf("the files do not show whether %s or %s is newer, as happens after a copy: name the "+
		"first if the server ran with appendonly yes, and otherwise the second", log, snapshot)
}

// refuseNewerSnapshot fails if a snapshot whose name does not say what it is was taken after the files that were
// found. The server may have had that name as its dbfilename.
func refuseNewerSnapshot(dir string, files found) error {
	entries, _ := os.ReadDir(dir) // listData has read it
	for _, e := range entries {
		path := filepath.Join(dir, e.Name())
		if IsDataFile(e.Name()) || isTemporary(e.Name()) || !isSnapshot(path) {
			continue
		}
		if takenAt(path) > takenAt(files.paths[0]) {
			return fmt.Errorf("%s may be newer than %s: name the file or the append-only directory that the server "+
				"used last", path, files.paths[0])
		}
	}
	return nil
}

func isSnapshot(path string) bool {
	if info, err := os.Stat(path); err != nil || !info.Mode().IsRegular() {
		return false
	}
	f, err := os.Open(path)
	if err != nil {
		return false
	}
	defer f.Close()
	return rdb.IsFile(f)
}

func changedBefore(path string, unix int64) bool {
	info, err := os.Stat(path)
	return err == nil && info.ModTime().Unix() < unix
}

// extension returns the extension of a file's name, without that of its compression.
func extension(name string) string {
	return filepath.Ext(strings.TrimSuffix(strings.TrimSuffix(name, ".gz"), ".zst"))
}

// IsDataFile reports whether a file of this name may be a part of the data in its directory.
func IsDataFile(name string) bool {
	return slices.Contains([]string{".rdb", ".aof", ".manifest"}, extension(name)) && !isTemporary(name)
}

func isTemporary(name string) bool { return strings.HasPrefix(name, "temp-") }

// listData returns the paths of a directory's data files by their extension.
func listData(dir string) (map[string][]string, error) {
	entries, err := os.ReadDir(dir)
	paths := map[string][]string{}
	for _, e := range entries {
		if ext := extension(e.Name()); !e.IsDir() && IsDataFile(e.Name()) {
			paths[ext] = append(paths[ext], filepath.Join(dir, e.Name()))
		}
	}
	return paths, err
}

// manifestsBelow returns the manifests in the subdirectories of dir, whatever appenddirname was.
func manifestsBelow(dir string) (paths []string) {
	entries, _ := os.ReadDir(dir) // listData has read it
	for _, e := range entries {
		below, _ := listData(filepath.Join(dir, e.Name())) // a file, or a directory such as lost+found
		paths = append(paths, below[".manifest"]...)
	}
	return paths
}

// takenAt returns the Unix time at which a snapshot was taken, or 0 if it does not say.
func takenAt(path string) int64 {
	p, err := openPart(path)
	if err != nil {
		return 0
	}
	defer p.close()
	return p.takenAt()
}
