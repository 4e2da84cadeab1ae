package main

import (
	_ "embed"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
)

//go:embed harness.tcl
var harness string

// edit replaces the first count occurrences of a text in a file of the suite.
type edit struct {
	file, old, new string
	count          int
}

// edits are all changes that the runner makes to its copy of the suite.
var edits = []edit{
	{"tests/test_helper.tcl", "\nif {$::client} {\n", "\nsource harness.tcl\nif {$::client} {\n", 1},
	// The third block of this unit tests replication, and stays excluded.
	{"tests/unit/type/hash-field-expire.tcl", `{tags {"external:skip needs:debug"}}`, `{tags {"hash"}}`, 2},
	// Two tests have this name, and tooSlow must tell them apart.
	{"tests/unit/scripting.tcl", `GC correctly after script loading"`,
		`GC correctly after script loading (is_eval=$is_eval)"`, 1},
}

func (e edit) apply(text string) (string, error) {
	if strings.Count(text, e.old) < e.count {
		return "", fmt.Errorf("%s lacks %q: use the sources of Redis 7.4", e.file, e.old)
	}
	return strings.Replace(text, e.old, e.new, e.count), nil
}

// serverScript takes the place of redis-server for the units that start their own servers. The suite waits for lines of
// Redis's log. It also keeps its logs in the server's directory; an empty dump.rdb makes shoal use a subdirectory.
const serverScript = `#!/bin/bash
echo " PID: $$"
dir=$(sed -n 's/^dir //p' "$1" 2>/dev/null)
[[ -z $dir ]] || : >>"$dir/dump.rdb"
exec '%s' serve "$@" 2> >(exec sed -u 's/msg=ready/Server initialized. Ready to accept connections/')
`

// suite is the directory of an edited copy of Redis's test suite.
type suite string

// copySuite copies the suite from Redis's sources to dir, and edits it.
func copySuite(sources, dir string) (suite, error) {
	if err := os.CopyFS(filepath.Join(dir, "tests"), os.DirFS(filepath.Join(sources, "tests"))); err != nil {
		return "", fmt.Errorf("%s does not hold Redis's sources: %w", sources, err)
	}
	for _, e := range edits {
		path := filepath.Join(dir, e.file)
		text, err := os.ReadFile(path)
		if err != nil {
			return "", fmt.Errorf("%s does not hold the sources of Redis 7.4: %w", sources, err)
		}
		edited, err := e.apply(string(text))
		if err != nil {
			return "", err
		}
		if err := os.WriteFile(path, []byte(edited), 0o600); err != nil {
			return "", err
		}
	}
	s := suite(dir)
	return s, errors.Join(
		os.WriteFile(filepath.Join(dir, "harness.tcl"), []byte(harness), 0o600),
		os.Mkdir(filepath.Join(dir, "src"), 0o700),
		s.link(sources, "redis-cli"), s.link(sources, "redis-benchmark"))
}

// program returns where the suite expects one of Redis's programs.
func (s suite) program(name string) string { return filepath.Join(string(s), "src", name) }

// link provides one of Redis's programs: the one that was built in the sources, or else the installed one.
func (s suite) link(sources, name string) error {
	path, err := exec.LookPath(filepath.Join(sources, "src", name))
	if err != nil {
		if path, err = exec.LookPath(name); err != nil {
			return fmt.Errorf("%s is neither in %s nor in PATH: build or install Redis 7.4", name,
				filepath.Join(sources, "src"))
		}
	}
	if path, err = filepath.Abs(path); err != nil {
		return err
	}
	return os.Symlink(path, s.program(name))
}

// useShoal makes the suite start shoal where it starts redis-server.
func (s suite) useShoal(shoal string) error {
	shoal, err := filepath.Abs(shoal)
	if err != nil {
		return err
	}
	return os.WriteFile(s.program("redis-server"), fmt.Appendf(nil, serverScript, shoal), 0o700)
}

// units lists the units that Redis's runtest runs by default.
func (s suite) units() (names []string) {
	for _, dir := range []string{"unit", "unit/type", "unit/cluster", "integration"} {
		files, _ := filepath.Glob(filepath.Join(string(s), "tests", dir, "*.tcl")) // a valid pattern
		for _, file := range files {
			names = append(names, dir+"/"+strings.TrimSuffix(filepath.Base(file), ".tcl"))
		}
	}
	return names
}
