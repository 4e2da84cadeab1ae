package main

import (
	"context"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
)

// Small disks: each node's folder lies in a file system of its own, in memory, which a fault can fill. They are mounted
// in a mount namespace that this program runs in for that, so they end with it; who is not root gets a user namespace,
// too. Where the kernel allows neither the program ends with an error, and --faults without full does without them.

const (
	smallDisk = 1 << 30
	// in the environment of the program inside; nodes would warn of one that begins with SHOAL_
	insideDisks = "CHAOS_HAS_DISKS"
)

// needsDisks reports whether the program is to run inside, and does not yet.
func needsDisks(faults string) bool {
	return slices.Contains(strings.Split(faults, ","), "full") && os.Getenv(insideDisks) == ""
}

// inside runs the program again in a mount namespace, and is done when it is.
func inside(ctx context.Context, out io.Writer) error {
	self, err := os.Executable()
	if err != nil {
		return err
	}
	for _, asUser := range []bool{os.Geteuid() != 0, true} { // root in a container may not be allowed to do it as root
		again := exec.CommandContext(ctx, self, os.Args[1:]...)
		again.Cancel = func() error { return again.Process.Signal(syscall.SIGTERM) }
		again.Env = append(os.Environ(), insideDisks+"=1")
		again.Stdin, again.Stdout, again.Stderr = os.Stdin, out, os.Stderr
		again.SysProcAttr = inNamespace(asUser)
		if err = again.Start(); err == nil {
			return again.Wait()
		}
	}
	return fmt.Errorf("the fault full needs small file systems, and nobody may mount any here: run as root, or leave "+
		"it out of --faults (%w)", err)
}

// mountDisks makes the small disks.
func (h *house) mountDisks(names []string) error {
	h.disks = filepath.Join(h.dir, "disks")
	for _, name := range names {
		at := filepath.Join(h.disks, name)
		if err := os.MkdirAll(at, 0o755); err != nil {
			return err
		}
		if err := mountInMemory(at, smallDisk); err != nil {
			return fmt.Errorf("the small disk of node %s: %w", name, err)
		}
	}
	return nil
}

func (h *house) unmountDisks() {
	disks, _ := filepath.Glob(filepath.Join(h.disks, "*"))
	for _, at := range disks {
		if err := unmount(at); err != nil {
			h.say("%s stays mounted as long as this program runs: %v", at, err)
		}
	}
}

// home is the folder that a node's own lies in.
func (h *house) home(name string) string {
	if h.disks == "" {
		return h.dir
	}
	return filepath.Join(h.disks, name)
}

func (f *fleet) ballast(i int) string { return filepath.Join(f.home(f.nodes[i].Name), "ballast") }

// fillDisk leaves so many bytes free.
func (f *fleet) fillDisk(i int, left int64) error {
	file, err := os.Create(f.ballast(i))
	if err != nil {
		return err
	}
	defer file.Close()
	return takeAllBut(file, left)
}

func (f *fleet) clearDisk(i int) error { return os.Remove(f.ballast(i)) }
