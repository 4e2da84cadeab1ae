//go:build unix

package drivers

import (
	"context"
	"embed"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"syscall"
)

//go:embed *.js *.py *.rb
var programs embed.FS

// Process is a running driver.
type Process struct {
	Log string // the file with the driver's own output

	stdin           io.WriteCloser
	kill            context.CancelFunc
	stopped, exited chan struct{}
	err             error // valid once exited is closed
}

// Start starts a library's driver in a new subdirectory of dir, and installs the library first if it can. One goroutine
// passes the driver's calls to record. The process ends with ctx or at Kill.
func Start(ctx context.Context, dir string, library *Library, config Config, record func(Call)) (*Process, error) {
	environment, err := library.Prepare(ctx)
	if err != nil {
		return nil, err
	}
	if dir, err = unpack(dir, library, config); err != nil {
		return nil, err
	}
	log, err := os.Create(filepath.Join(dir, "log"))
	if err != nil {
		return nil, err
	}
	defer log.Close()
	calls, pipe, err := os.Pipe()
	if err != nil {
		return nil, err
	}
	defer pipe.Close()

	p := &Process{Log: log.Name(), stopped: make(chan struct{}), exited: make(chan struct{})}
	ctx, p.kill = context.WithCancel(ctx)
	args := append(library.command(config), "./"+library.file)
	cmd := exec.CommandContext(ctx, args[0], args[1:]...)
	cmd.Dir, cmd.Stdout, cmd.Stderr, cmd.ExtraFiles = dir, log, log, []*os.File{pipe}
	cmd.Env = slices.Concat(os.Environ(), environment, []string{"CONFIG=" + configFile})
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	if p.stdin, err = cmd.StdinPipe(); err == nil {
		err = cmd.Start()
	}
	if err != nil {
		p.kill()
		return nil, errors.Join(err, calls.Close())
	}
	go p.supervise(cmd, calls, record)
	return p, nil
}

const configFile = "config.json"

// unpack writes a driver and its input to a new subdirectory of parent.
func unpack(parent string, library *Library, config Config) (dir string, err error) {
	if dir, err = os.MkdirTemp(parent, library.Name+"-*"); err != nil {
		return "", err
	}
	source, _ := programs.ReadFile(library.file) // it is embedded
	encoded, _ := json.Marshal(config)           // strings and numbers
	return dir, errors.Join(os.WriteFile(filepath.Join(dir, library.file), source, 0o644),
		os.WriteFile(filepath.Join(dir, configFile), encoded, 0o644))
}

// supervise follows the driver's calls until it has ended, together with its children.
func (p *Process) supervise(cmd *exec.Cmd, calls io.ReadCloser, record func(Call)) {
	followed := make(chan error)
	go func() {
		err := p.follow(calls, record)
		p.kill()
		followed <- errors.Join(err, calls.Close())
	}()
	_ = cmd.Wait()                                      // the state says the same, and has a text for status 0
	_ = syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) // RQ's workers are child processes; the others have none
	p.err = errors.Join(fmt.Errorf("the driver ended (%v); see %s", cmd.ProcessState, p.Log), <-followed)
	close(p.exited)
}

func (p *Process) follow(calls io.Reader, record func(Call)) error {
	for lines := json.NewDecoder(calls); ; {
		var c Call
		switch err := lines.Decode(&c); {
		case errors.Is(err, io.EOF):
			return nil
		case err != nil:
			return fmt.Errorf("reading its calls: %w", err)
		case c.Op == stopped:
			close(p.stopped)
		default:
			record(c)
		}
	}
}

// StopProducers asks the producers of a repeating plan to stop.
func (p *Process) StopProducers() { _ = p.stdin.Close() } // Exited tells if the driver is gone

// Stopped is closed when the producers have ended, and their calls are recorded.
func (p *Process) Stopped() <-chan struct{} { return p.stopped }

// Exited is closed when the driver has ended, and all its calls are recorded.
func (p *Process) Exited() <-chan struct{} { return p.exited }

// Wait waits until the driver has ended, and says how. That is always an error, because none ends by itself.
func (p *Process) Wait() error {
	<-p.exited
	return p.err
}

// Kill ends the driver and waits for it.
func (p *Process) Kill() {
	p.kill()
	<-p.exited
}
