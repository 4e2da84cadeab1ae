package aof

import (
	"cmp"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"shoal/internal/conf"
)

// The types of files in a manifest.
const (
	baseFile        = "b"
	incrementalFile = "i"
	historyFile     = "h" // replaced by a rewrite, and about to be deleted
)

type manifestLine struct {
	name, kind string
	seq        int64
}

// Manifest says which files of an append-only directory count.
type Manifest struct {
	Files   []string // to load, in order: the base, then the incremental files
	History []string // that a rewrite has replaced

	Base        int64   // the base's sequence number; 0: there is none
	Incremental []int64 // the incremental files' sequence numbers, ascending
}

// ParseManifest reads the text of a manifest.
func ParseManifest(text string) (Manifest, error) {
	var m Manifest
	var incremental []manifestLine
	for i, line := range strings.Split(text, "\n") {
		if line = strings.TrimSpace(line); line == "" || line[0] == '#' {
			continue
		}
		switch file, err := parseManifestLine(line); {
		case err != nil:
			return Manifest{}, fmt.Errorf("line %d: %w", i+1, err)
		case file.kind == baseFile && len(m.Files) > 0:
			return Manifest{}, fmt.Errorf("line %d: there is more than one base file", i+1)
		case file.kind == baseFile:
			m.Files = append(m.Files, file.name)
			m.Base = file.seq
		case file.kind == incrementalFile:
			incremental = append(incremental, file)
		default:
			m.History = append(m.History, file.name)
		}
	}
	slices.SortStableFunc(incremental, func(a, b manifestLine) int { return cmp.Compare(a.seq, b.seq) })
	for _, file := range incremental {
		if slices.Contains(m.Files, file.name) {
			return Manifest{}, fmt.Errorf("%q is listed twice", file.name)
		}
		m.Files = append(m.Files, file.name)
		m.Incremental = append(m.Incremental, file.seq)
	}
	if len(m.Files) == 0 {
		return Manifest{}, errors.New("the manifest lists no files")
	}
	return m, nil
}

// Gap returns the first sequence number that is missing between two incremental files. Redis skips none.
func (m Manifest) Gap() (seq int64, found bool) {
	for i := 1; i < len(m.Incremental); i++ {
		if m.Incremental[i]-1 > m.Incremental[i-1] {
			return m.Incremental[i-1] + 1, true
		}
	}
	return 0, false
}

// PrecedesBase reports whether the numbers show that the base includes an incremental file. Every rewrite begins a new
// incremental file, and only one that succeeds numbers a new base, so the files that follow a base have at least its
// number. Rewrites while appendonly is off break that rule, and then the numbers show nothing.
func (m Manifest) PrecedesBase(seq int64) bool {
	return seq < m.Base && len(m.Incremental) > 0 && m.Incremental[0] >= m.Base
}

// parseManifestLine reads pairs of a name and a value. It ignores unknown names, as Redis does.
func parseManifestLine(line string) (file manifestLine, err error) {
	words, err := conf.Words(line)
	if err != nil {
		return file, err
	}
	values := map[string]string{}
	for ; len(words) >= 2; words = words[2:] {
		values[strings.ToLower(words[0])] = words[1]
	}
	file.name, file.kind = values["file"], values["type"]
	file.seq, err = strconv.ParseInt(values["seq"], 10, 64)
	switch {
	case err != nil || len(words) > 0 || !slices.Contains([]string{baseFile, incrementalFile, historyFile}, file.kind):
		return file, errors.New(`expected "file NAME seq NUMBER type b|i|h"`)
	case !filepath.IsLocal(file.name) || file.name != filepath.Base(file.name):
		return file, fmt.Errorf("%q is not the name of a file in this directory", file.name)
	}
	return file, nil
}
