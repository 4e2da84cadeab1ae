package main

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"shoal/test/smalldisk"
)

// For the fault full, each node's directory is on a small file system of its own. Where the kernel allows no mounts,
// the program ends with an error, and --faults without full does without them.

const smallDisk = 1 << 30

// needsDisks reports whether the program must run again in a mount namespace.
func needsDisks(faults string) bool {
	return slices.Contains(strings.Split(faults, ","), "full") && !smalldisk.Inside()
}

// mountDisks makes the small disks.
func (h *house) mountDisks(names []string) error {
	h.disks = filepath.Join(h.dir, "disks")
	for _, name := range names {
		at := filepath.Join(h.disks, name)
		if err := os.MkdirAll(at, 0o755); err != nil {
			return err
		}
		if err := smalldisk.Mount(at, smallDisk); err != nil {
			return fmt.Errorf("the small disk of node %s: %w", name, err)
		}
	}
	return nil
}

func (h *house) unmountDisks() {
	disks, _ := filepath.Glob(filepath.Join(h.disks, "*"))
	for _, at := range disks {
		if err := smalldisk.Unmount(at); err != nil {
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
	return smalldisk.TakeAllBut(file, left)
}

func (f *fleet) clearDisk(i int) error { return os.Remove(f.ballast(i)) }
