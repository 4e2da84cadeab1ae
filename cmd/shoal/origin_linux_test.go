package main

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

func TestCopiedDataDirectoryIsDetected(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "data")
	for range 3 { // the first start and two restarts
		if copied, err := wasRestored(dir); err != nil || copied {
			t.Fatalf("copied: %v, %v", copied, err)
		}
	}
	moved := dir + "-moved"
	if err := os.Rename(dir, moved); err != nil {
		t.Fatal(err)
	}
	if copied, err := wasRestored(moved); err != nil || copied {
		t.Fatalf("a folder that was renamed is no copy: %v, %v", copied, err)
	}
	if out, err := exec.Command("cp", "-a", moved, dir).CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	if copied, err := wasRestored(dir); err != nil || !copied {
		t.Fatalf("a copy is not known: %v", err)
	}
	if copied, _ := wasRestored(dir); !copied {
		t.Fatal("forgotten before the node has started")
	}
	if err := markOrigin(dir, filepath.Join(dir, originFile)); err != nil {
		t.Fatal(err)
	}
	if copied, err := wasRestored(dir); err != nil || copied {
		t.Fatalf("not an original: %v, %v", copied, err)
	}
	if err := markOrigin(dir, filepath.Join(dir, "none", originFile)); err == nil {
		t.Fatal("written where there is no folder")
	}
	if names, _ := filepath.Glob(filepath.Join(dir, originFile+"?*")); len(names) > 0 {
		t.Fatalf("left behind by what failed: %v", names)
	}
}

func TestAVolumeThatIsAttachedAgainIsNoCopy(t *testing.T) {
	dir := t.TempDir()
	path := filepath.Join(dir, originFile)
	if err := markOrigin(dir, path); err != nil {
		t.Fatal(err)
	}
	recorded, err := fileIdentity(path)
	if err != nil {
		t.Fatal(err)
	}
	_, rest, _ := strings.Cut(recorded, " ")
	if err := os.WriteFile(path, []byte("259:77 "+rest+"\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	if copied, err := wasRestored(dir); err != nil || copied {
		t.Fatalf("under a new device number: copied: %v, %v", copied, err)
	}
}

func TestOnlyTheInodeAndAKnownCreationTimeIdentifyAFile(t *testing.T) {
	for recorded, same := range map[string]bool{
		"8:1 12 100.000000005\n": true,
		"8:1 12 0.000000000\n":   true,
		"8:1 13 100.000000005\n": false,
		"8:1 13 0.000000000\n":   false,
		"8:1 12 100.000000006\n": false,
		"8:1 12":                 false,
		"":                       false,
	} {
		if sameFile(recorded, "8:1 12 100.000000005") != same {
			t.Errorf("%q: want %v", recorded, same)
		}
	}
}
