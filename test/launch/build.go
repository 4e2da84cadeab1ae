package launch

import (
	"context"
	"fmt"
	"os/exec"
	"path/filepath"
	"strings"
)

// Build compiles shoal into a directory, with any build tags. The working directory must be in shoal's module, or in
// one that requires it.
func Build(ctx context.Context, dir string, tags ...string) (program string, err error) {
	if program, err = filepath.Abs(filepath.Join(dir, "shoal")); err != nil {
		return "", err
	}
	root, err := exec.CommandContext(ctx, "go", "list", "-m", "-f", "{{.Dir}}", "shoal").Output()
	if err != nil {
		return "", fmt.Errorf("finding the module shoal: %w", err)
	}
	build := exec.CommandContext(ctx, "go", "build", "-tags", strings.Join(tags, ","), "-o", program, "./cmd/shoal")
	build.Dir = strings.TrimSpace(string(root))
	if out, err := build.CombinedOutput(); err != nil {
		return "", fmt.Errorf("building shoal: %w\n%s", err, out)
	}
	return program, nil
}
