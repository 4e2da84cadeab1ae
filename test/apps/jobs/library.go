//go:build unix

package jobs

import (
	"context"
	"embed"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
)

//go:embed drivers
var drivers embed.FS

// Library says how to run the driver of a job queue library.
type Library struct {
	Name          string
	produce, work []string
	// Prepare checks or installs what the driver needs, and returns additions to its environment.
	Prepare func(ctx context.Context) (env []string, err error)
}

// The libraries that have a driver. Debian's RQ is installed for the system's Python, which need not be first in PATH.
var (
	BullMQ = &Library{
		Name: "bullmq", Prepare: InstallBullMQ,
		produce: []string{"node", "bullmq-driver.js", "produce"}, work: []string{"node", "bullmq-driver.js", "work"},
	}
	RQ = &Library{
		Name: "rq", Prepare: requires("python3-rq", "/usr/bin/python3", "-c", "import rq"),
		produce: []string{"/usr/bin/python3", "rq_driver.py", "produce"},
		work:    []string{"/usr/bin/python3", "rq_driver.py", "work"},
	}
	// RQ2 has no driver here. Unlike Debian's RQ 1.13, it keeps a claimed job in an intermediate queue.
	RQ2     = &Library{Name: "rq", Prepare: installRQ2}
	Sidekiq = &Library{
		Name: "sidekiq", Prepare: requires("ruby-sidekiq", "sidekiq", "--version"),
		produce: []string{"ruby", "sidekiq_driver.rb"},
		work:    []string{"sh", "-c", `exec sidekiq --require ./sidekiq_driver.rb --concurrency "$CLIENTS"`},
	}
)

// requires returns a Prepare function that fails unless a probe command succeeds.
func requires(debianPackage string, probe ...string) func(context.Context) ([]string, error) {
	return func(ctx context.Context) ([]string, error) {
		if exec.CommandContext(ctx, probe[0], probe[1:]...).Run() != nil {
			return nil, fmt.Errorf("the library is missing: install it (Debian: apt-get install %s)", debianPackage)
		}
		return nil, nil
	}
}

const bullMQVersion, ioredisVersion = "6.7.12", "6.2.0"

// InstallBullMQ installs BullMQ into the user's cache directory, unless an earlier run has done so. It returns
// the environment in which Node.js finds it.
func InstallBullMQ(ctx context.Context) ([]string, error) {
	cache, err := os.UserCacheDir()
	if err != nil {
		return nil, err
	}
	dir := filepath.Join(cache, "shoal", "bullmq-"+bullMQVersion+"-ioredis-"+ioredisVersion)
	env, marker := []string{"NODE_PATH=" + filepath.Join(dir, "node_modules")}, filepath.Join(dir, "installed")
	if _, err := os.Stat(marker); err == nil {
		return env, nil
	}
	out, err := exec.CommandContext(ctx, "npm", "install", "--prefix", dir, "--no-audit", "--no-fund",
		"--no-package-lock", "bullmq@"+bullMQVersion, "ioredis@"+ioredisVersion).CombinedOutput()
	if err != nil {
		return nil, fmt.Errorf("installing BullMQ with npm: %w\n%s", err, out)
	}
	return env, os.WriteFile(marker, nil, 0o644)
}

const rq2Version = "2.4.1"

func rq2Dir() string {
	cache, _ := os.UserCacheDir() // without one, the directory is relative
	return filepath.Join(cache, "shoal", "rq-"+rq2Version)
}

// RQ2Python returns the program that can import RQ once RQ2 is prepared.
func RQ2Python() string { return filepath.Join(rq2Dir(), "bin", "python") }

func installRQ2(ctx context.Context) ([]string, error) {
	if exec.CommandContext(ctx, RQ2Python(), "-c", "import rq").Run() == nil {
		return nil, nil
	}
	out, err := exec.CommandContext(ctx, "micromamba", "create", "-y", "-q", "-p", rq2Dir(), "-c", "conda-forge",
		"rq="+rq2Version, "python=3.12").CombinedOutput()
	if err != nil {
		return nil, fmt.Errorf("installing RQ with micromamba: %w\n%s", err, out)
	}
	return nil, nil
}
