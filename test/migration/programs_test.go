package migration

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"sync"
	"testing"

	"shoal/test/launch"
)

// program is an outside program that tests need.
type program struct {
	name     string // for subtests and messages
	variable string // the environment variable that holds its path
	command  string // its name on PATH
	version  string // a part of what --version prints
}

var (
	redis70 = program{"redis-7.0", "TEST_REDIS_70", "redis-server", "Redis server v=7.0."}
	redis74 = program{"redis-7.4", "TEST_REDIS_74", "redis-server", "Redis server v=7.4."}
	redis88 = program{"redis-8.8", "TEST_REDIS_88", "redis-server", "Redis server v=8.8."}
	valkey  = program{"valkey-9", "TEST_VALKEY", "valkey-server", "Valkey server v=9."}
	rclone  = program{"rclone", "TEST_RCLONE", "rclone", "rclone v"}
)

// path returns the program's file. It skips the test if there is none, or fails it in CI.
func (p program) path(t testing.TB) string {
	t.Helper()
	if path := os.Getenv(p.variable); path != "" {
		return path
	}
	if path, err := exec.LookPath(p.command); err == nil {
		if out, _ := exec.Command(path, "--version").Output(); strings.Contains(string(out), p.version) {
			return path
		}
	}
	missing := fmt.Sprintf("%s is missing: set %s to its path", p.name, p.variable)
	if os.Getenv("CI") == "true" {
		t.Fatal(missing)
	}
	t.Skip(missing)
	return ""
}

// buildDir holds the shoal program for all tests.
var buildDir string

var build = sync.OnceValues(func() (string, error) { return launch.Build(context.Background(), buildDir) })

// shoalPath returns the shoal program of this tree, which is built once.
func shoalPath(t testing.TB) string {
	t.Helper()
	path, err := build()
	if err != nil {
		t.Fatal(err)
	}
	return path
}

func TestMain(m *testing.M) {
	var err error
	if buildDir, err = os.MkdirTemp("", "shoal-migration-*"); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
	defer os.RemoveAll(buildDir)
	m.Run()
}
