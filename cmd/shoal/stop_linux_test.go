package main

import (
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// TestMain lets a test run this program: the test binary acts as shoal when an environment variable says so.
func TestMain(m *testing.M) {
	if os.Getenv("SHOAL_TEST_RUNS_MAIN") != "" {
		go panicOnSignal()
		if os.Getenv("SHOAL_TEST_RUNS_MAIN") == "without a file system" {
			vfs.Default = nil // the main goroutine panics while the node starts
		}
		main()
		os.Exit(0)
	}
	os.Exit(m.Run())
}

// Startup can take long. Here it blocks forever while reading the password.
func TestStartupCanBeInterrupted(t *testing.T) {
	dir := t.TempDir()
	pipe := filepath.Join(dir, "password")
	if err := syscall.Mkfifo(pipe, 0o600); err != nil {
		t.Fatal(err)
	}
	cmd := shoalServe(t, "--name", "a", "--listen", "127.0.0.1:0", "--dir", filepath.Join(dir, "a"),
		"--requirepass-file", pipe)
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	writer, err := os.OpenFile(pipe, os.O_WRONLY, 0) // returns when the program reads
	if err != nil {
		t.Fatal(err)
	}
	defer writer.Close()
	if err := cmd.Terminate(processTimeout); err != nil || !strings.Contains(cmd.Output(), "during start-up") {
		t.Fatalf("%v: %s", err, cmd.Output())
	}
}
