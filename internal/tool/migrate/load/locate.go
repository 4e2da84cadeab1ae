package load

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"shoal/internal/rdb"
	"shoal/internal/tool/migrate/aof"
)

const maxManifest = 1 << 20

// locate returns the files that hold the data at a path, in the order in which they are loaded.
func locate(path string) ([]string, error) {
	info, err := os.Stat(path)
	switch {
	case err != nil:
		return nil, err
	case info.IsDir():
		return locateIn(path)
	case !info.Mode().IsRegular():
		return nil, fmt.Errorf("%s is not a regular file, and an import reads its input twice: copy it to one", path)
	case filepath.Ext(path) != ".manifest":
		return []string{path}, nil
	case info.Size() > maxManifest:
		return nil, fmt.Errorf("%s is too large for a manifest", path)
	}
	text, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	files, err := aof.ParseManifest(string(text))
	if err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	for i, name := range files {
		files[i] = filepath.Join(filepath.Dir(path), name)
	}
	return files, nil
}

// locateIn finds the data in an append-only directory or a data directory. Like Redis, it prefers append-only files to
// a snapshot, but not if the snapshot was taken after their last change: they may be left from an earlier setup.
func locateIn(dir string) ([]string, error) {
	names, err := listData(dir)
	if err != nil {
		return nil, err
	}
	logs, snapshots := names[".manifest"], names[".rdb"]
	if len(logs) > 0 {
		snapshots = nil // it is the base
	} else if logs = manifestsBelow(dir); len(logs) == 0 {
		logs = names[".aof"]
	}
	switch all := append(logs, snapshots...); {
	case len(all) == 0:
		return nil, fmt.Errorf("%s holds no .rdb file, .aof file or append-only directory", dir)
	case len(logs) > 1 || len(snapshots) > 1:
		return nil, fmt.Errorf("%s holds several data sets: name one of %s", dir, strings.Join(all, ", "))
	case len(all) == 1:
		return locate(all[0])
	}
	files, err := locate(logs[0])
	if err != nil {
		return nil, err
	}
	if last, err := os.Stat(files[len(files)-1]); err == nil && last.ModTime().Unix() < takenAt(snapshots[0]) {
		return snapshots, nil
	}
	return files, nil
}

// listData returns the paths of a directory's files by their extension, without Redis's temporary files.
func listData(dir string) (map[string][]string, error) {
	entries, err := os.ReadDir(dir)
	paths := map[string][]string{}
	for _, e := range entries {
		if ext := filepath.Ext(e.Name()); !e.IsDir() && !strings.HasPrefix(e.Name(), "temp-") {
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
	defer p.file.Close()
	at, _ := strconv.ParseInt(p.aux("ctime"), 10, 64)
	return at
}

// part is one open file: a snapshot, commands, or a snapshot followed by commands.
type part struct {
	file *os.File
	in   *io.SectionReader // what the file held when it was opened; a running server may append more

	from, to int64 // where its commands are; Files.Check finds that out
}

func openPart(path string) (*part, error) {
	file, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	info, err := file.Stat()
	if err != nil {
		return nil, errors.Join(err, file.Close())
	}
	return &part{file: file, in: io.NewSectionReader(file, 0, info.Size())}, nil
}

// aux returns one of the facts at the start of an RDB file, or "".
func (p *part) aux(name string) string {
	file, err := rdb.Open(p.in)
	for record := (rdb.Record{Type: rdb.AuxRecord}); err == nil && record.Type == rdb.AuxRecord; {
		if record, err = file.Next(); record.Type == rdb.AuxRecord && string(record.Name) == name {
			return string(record.Text)
		}
	}
	return ""
}
