//go:build unix

package drivers

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
)

// Library says how to run the driver of a library.
type Library struct {
	Name string
	// Prepare checks or installs what the driver needs, and returns additions to its environment.
	Prepare func(ctx context.Context) (env []string, err error)

	file    string
	command func(Config) []string // that runs the file, which follows as its last argument
}

// The job queue libraries that have a driver.
var (
	BullMQ = &Library{Name: "bullmq", Prepare: installBullMQ, file: "bullmq.js", command: runBy("node")}
	// RQ is Debian's RQ 1.13. It is installed for the system's Python, which need not be first in PATH.
	RQ = &Library{
		Name: "rq", Prepare: requires("python3-rq", "/usr/bin/python3", "-c", "import rq"),
		file: "rq_driver.py", command: runBy("/usr/bin/python3"),
	}
	// RQ2 keeps a claimed job in an intermediate queue, which RQ does not.
	RQ2     = &Library{Name: "rq", Prepare: installRQ2, file: "rq_driver.py", command: runBy(rq2Python())}
	Sidekiq = &Library{
		Name: "sidekiq", Prepare: requires("ruby-sidekiq", "sidekiq", "--version"),
		file: "sidekiq_driver.rb", command: sidekiqCommand,
	}
)

// The client libraries, whose drivers increment Config.Counter through Sentinel.
var (
	IORedis = &Library{Name: "ioredis", Prepare: installBullMQ, file: "ioredis.js", command: runBy("node")}
	RedisPy = &Library{
		Name: "redis-py", Prepare: requires("python3-redis", "/usr/bin/python3", "-c", "import redis"),
		file: "redis_py_driver.py", command: runBy("/usr/bin/python3"),
	}
	RedisRb = &Library{
		Name: "redis-rb", Prepare: requires("ruby-redis", "ruby", "-e", "require 'redis'"),
		file: "redis_rb_driver.rb", command: runBy("ruby"),
	}
)

func runBy(interpreter string) func(Config) []string {
	return func(Config) []string { return []string{interpreter} }
}

func sidekiqCommand(c Config) []string {
	if c.Workers == 0 {
		return []string{"ruby"}
	}
	return []string{"sidekiq", "--concurrency", strconv.Itoa(c.Workers), "--require"}
}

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

// installBullMQ installs BullMQ into the user's cache directory, unless an earlier run has done so. It returns
// the environment in which Node.js finds it.
func installBullMQ(ctx context.Context) ([]string, error) {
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

// rq2Python returns the program that can import RQ once RQ2 is prepared.
func rq2Python() string { return filepath.Join(rq2Dir(), "bin", "python") }

func installRQ2(ctx context.Context) ([]string, error) {
	if exec.CommandContext(ctx, rq2Python(), "-c", "import rq").Run() == nil {
		return nil, nil
	}
	out, err := exec.CommandContext(ctx, "micromamba", "create", "-y", "-q", "-p", rq2Dir(), "-c", "conda-forge",
		"rq="+rq2Version, "python=3.12").CombinedOutput()
	if err != nil {
		return nil, fmt.Errorf("installing RQ with micromamba: %w\n%s", err, out)
	}
	return nil, nil
}
