package server

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"

	"shoal/test/resptest"
)

// Server is a running process.
type Server struct {
	cmd *exec.Cmd
	log string
}

// Build compiles shoal into a folder, from the module that the working directory is in, with any build tags.
func Build(ctx context.Context, dir string, tags ...string) (program string, err error) {
	program = filepath.Join(dir, "shoal")
	build := exec.CommandContext(ctx, "go", "build", "-tags", strings.Join(tags, ","), "-o", program, "shoal/cmd/shoal")
	if out, err := build.CombinedOutput(); err != nil {
		return "", fmt.Errorf("building shoal: %w\n%s", err, out)
	}
	return program, nil
}

var errNoRedis = errors.New("redis-server is missing: install it (Debian: apt-get install redis-server)")

// Redis starts a redis-server that keeps nothing, with any further arguments. It has to be installed.
func Redis(ctx context.Context, dir string, port int, args ...string) (*Server, error) {
	program, err := exec.LookPath("redis-server")
	if err != nil {
		return nil, errNoRedis
	}
	return RedisProgram(ctx, dir, program, port, args...)
}

// RedisProgram is Redis with a given program, which may also be valkey-server.
func RedisProgram(ctx context.Context, dir, program string, port int, args ...string) (*Server, error) {
	fixed := []string{"--port", strconv.Itoa(port), "--bind", "127.0.0.1", "--save", "", "--dir", dir}
	return start(ctx, dir, []int{port}, program, append(fixed, args...)...)
}

// patience is the nodes' deadline: replies are compared here, not how soon they come, and the machine may be busy.
const patience = "30s"

// Mode returns the flags of shoal dev for a standalone or a default cluster.
func Mode(standalone bool) (flags []string) {
	if standalone {
		return []string{"--standalone"}
	}
	return nil
}

// Shoal starts a cluster in one process, whose nodes listen on ports from port on. Some connection of the machine may
// have one of their other ports for a while, so it tries again. flags are further flags of shoal dev.
func Shoal(ctx context.Context, dir, program string, port, nodes int, flags ...string) (s *Server, err error) {
	for range 3 {
		if s, err = shoal(ctx, dir, program, port, nodes, flags); err == nil {
			return s, nil
		}
	}
	return nil, err
}

func shoal(ctx context.Context, dir, program string, port, nodes int, flags []string) (*Server, error) {
	data, err := os.MkdirTemp(dir, "data-*")
	if err != nil {
		return nil, err
	}
	var ports []int
	for i := range nodes {
		ports = append(ports, port+i)
	}
	return start(ctx, dir, ports, program, append([]string{"dev", "--dir", data, "--nodes", strconv.Itoa(nodes),
		"--port", strconv.Itoa(port), "--deadline", patience}, flags...)...)
}

// start runs a program with its output in a log, and waits until it takes commands on all ports.
func start(ctx context.Context, dir string, ports []int, program string, args ...string) (*Server, error) {
	log, err := os.CreateTemp(dir, filepath.Base(program)+"-*.log")
	if err != nil {
		return nil, err
	}
	defer func() { _ = log.Close() }() // the process has its own descriptor
	s := &Server{cmd: exec.Command(program, args...), log: log.Name()}
	s.cmd.Stdout, s.cmd.Stderr = log, log
	s.cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true} // ^C is for this process, which then ends the server
	if err := s.cmd.Start(); err != nil {
		return nil, err
	}
	for _, port := range ports {
		c, err := resptest.Dial(ctx, Address(port), 2)
		if err != nil {
			return nil, errors.Join(err, s.Stop())
		}
		c.Close()
	}
	return s, nil
}

// Address is a port of this machine.
func Address(port int) string { return net.JoinHostPort("127.0.0.1", strconv.Itoa(port)) }

// Stop kills the process: nothing of it is to be kept. It fails when the process had ended before, with the end of its
// log.
func (s *Server) Stop() error {
	_ = s.cmd.Process.Kill() // it may have ended
	_ = s.cmd.Wait()         // the state tells how
	if !s.cmd.ProcessState.Exited() {
		return nil
	}
	const tail = 2000
	text, _ := os.ReadFile(s.log) // without it there is the exit status
	return fmt.Errorf("%s: %s\n%s", s.cmd.Path, s.cmd.ProcessState, text[max(0, len(text)-tail):])
}
