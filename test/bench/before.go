//go:build linux

package main

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
)

// earlierProgram returns the program that -before names: a file, or else a commit, which it builds in dir.
func earlierProgram(ctx context.Context, before, dir string) (string, error) {
	if info, err := os.Stat(before); before == "" || err == nil && !info.IsDir() {
		return before, nil
	}
	root, err := exec.CommandContext(ctx, "git", "rev-parse", "--show-toplevel").Output()
	if err != nil {
		return "", fmt.Errorf("-before %s is no file, and there is no git repository here: %w", before, err)
	}
	source, archive := filepath.Join(dir, "before"), filepath.Join(dir, "before.tar")
	program := filepath.Join(dir, earlier)
	for _, step := range [][]string{
		{"git", "-C", strings.TrimSpace(string(root)), "archive", "--prefix=before/", "-o", archive, before},
		{"tar", "-x", "-f", archive, "-C", dir},
		{"go", "-C", source, "build", "-o", program, "./cmd/shoal"},
	} {
		if out, err := exec.CommandContext(ctx, step[0], step[1:]...).CombinedOutput(); err != nil {
			return "", fmt.Errorf("-before %s is no file, and no commit that can be built: %w\n%s", before, err, out)
		}
	}
	return program, nil
}
