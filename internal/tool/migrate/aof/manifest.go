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

// ParseManifest returns the names of the files to load, in order: the base, then the incremental files.
func ParseManifest(text string) (names []string, err error) {
	var incremental []manifestLine
	for i, line := range strings.Split(text, "\n") {
		if line = strings.TrimSpace(line); line == "" || line[0] == '#' {
			continue
		}
		switch file, err := parseManifestLine(line); {
		case err != nil:
			return nil, fmt.Errorf("line %d: %w", i+1, err)
		case file.kind == baseFile && len(names) > 0:
			return nil, fmt.Errorf("line %d: there is more than one base file", i+1)
		case file.kind == baseFile:
			names = append(names, file.name)
		case file.kind == incrementalFile:
			incremental = append(incremental, file)
		}
	}
	slices.SortStableFunc(incremental, func(a, b manifestLine) int { return cmp.Compare(a.seq, b.seq) })
	for _, file := range incremental {
		if slices.Contains(names, file.name) {
			return nil, fmt.Errorf("%q is listed twice", file.name)
		}
		names = append(names, file.name)
	}
	if len(names) == 0 {
		return nil, errors.New("the manifest lists no files")
	}
	return names, nil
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
