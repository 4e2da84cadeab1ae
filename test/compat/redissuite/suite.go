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

// apply edits the copy of the suite in dir.
func (e edit) apply(dir string) error {
	path := filepath.Join(dir, e.file)
	text, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	if strings.Count(string(text), e.old) < e.count {
		return fmt.Errorf("%s lacks %q", e.file, e.old)
	}
	return os.WriteFile(path, []byte(strings.Replace(string(text), e.old, e.new, e.count)), 0o600)
}

// product is a server whose suite the runner knows. Valkey's suite is Redis's with other names.
type product struct {
	name    string // begins the names of its programs and of its Tcl client
	release string
	page    string // the expected results
	edits   []edit // all changes that the runner makes to its copy of the suite
}

var loadHarness = edit{"tests/test_helper.tcl", "\nif {$::client} {\n", "\nsource harness.tcl\nif {$::client} {\n", 1}

var (
	redis = product{"redis", "Redis 7.4", "docs/reference/redis-suite.md", []edit{
		loadHarness,
		// The third block of this unit tests replication, and stays excluded.
		{"tests/unit/type/hash-field-expire.tcl", `{tags {"external:skip needs:debug"}}`, `{tags {"hash"}}`, 2},
		// Two tests have this name, and tooSlow must tell them apart.
		{"tests/unit/scripting.tcl", `GC correctly after script loading"`,
			`GC correctly after script loading (is_eval=$is_eval)"`, 1},
	}}
	valkey = product{"valkey", "Valkey 8.0", "docs/reference/valkey-suite.md", []edit{loadHarness}}
)

// productOf tells from a directory of sources whose they are.
func productOf(sources string) product {
	if _, err := os.Stat(filepath.Join(sources, "tests", "support", "valkey.tcl")); err == nil {
		return valkey
	}
	return redis
}

func (p product) server() string { return p.name + "-server" }

// serverScript takes the place of redis-server for the units that start their own servers. The suite waits for lines of
// Redis's log. It also keeps its logs in the server's directory; an empty dump.rdb makes shoal use a subdirectory.
const serverScript = `#!/bin/bash
echo " PID: $$"
dir=$(sed -n 's/^dir //p' "$1" 2>/dev/null)
[[ -z $dir ]] || : >>"$dir/dump.rdb"
exec '%s' serve "$@" 2> >(exec sed -u 's/msg=ready/Server initialized. Ready to accept connections/')
`

// suite is an edited copy of a product's test suite.
type suite struct {
	product
	dir string
}

// copySuite copies the suite from a product's sources to dir, and edits it.
func copySuite(sources, dir string) (suite, error) {
	s := suite{productOf(sources), dir}
	if err := os.CopyFS(filepath.Join(dir, "tests"), os.DirFS(filepath.Join(sources, "tests"))); err != nil {
		return s, fmt.Errorf("%s holds neither Redis's nor Valkey's sources: %w", sources, err)
	}
	for _, e := range s.edits {
		if err := e.apply(dir); err != nil {
			return s, fmt.Errorf("%s does not hold the sources of %s: %w", sources, s.release, err)
		}
	}
	return s, errors.Join(
		os.WriteFile(filepath.Join(dir, "harness.tcl"), []byte(strings.ReplaceAll(harness, redis.name, s.name)), 0o600),
		os.Mkdir(filepath.Join(dir, "src"), 0o700),
		s.link(sources, s.name+"-cli"), s.link(sources, s.name+"-benchmark"))
}

// program returns where the suite expects one of the product's programs.
func (s suite) program(name string) string { return filepath.Join(s.dir, "src", name) }

// link provides one of the product's programs: the one that was built in the sources, or else the installed one.
func (s suite) link(sources, name string) error {
	path, err := exec.LookPath(filepath.Join(sources, "src", name))
	if err != nil {
		if path, err = exec.LookPath(name); err != nil {
			return fmt.Errorf("%s is neither in %s nor in PATH: build or install %s", name,
				filepath.Join(sources, "src"), s.release)
		}
	}
	if path, err = filepath.Abs(path); err != nil {
		return err
	}
	return os.Symlink(path, s.program(name))
}

// useShoal makes the suite start shoal where it starts the product's server.
func (s suite) useShoal(shoal string) error {
	shoal, err := filepath.Abs(shoal)
	if err != nil {
		return err
	}
	return os.WriteFile(s.program(s.server()), fmt.Appendf(nil, serverScript, shoal), 0o700)
}

// units lists the units that the suite's runtest runs by default.
func (s suite) units() (names []string) {
	for _, dir := range []string{"unit", "unit/type", "unit/cluster", "integration"} {
		files, _ := filepath.Glob(filepath.Join(s.dir, "tests", dir, "*.tcl")) // a valid pattern
		for _, file := range files {
			names = append(names, dir+"/"+strings.TrimSuffix(filepath.Base(file), ".tcl"))
		}
	}
	return names
}
