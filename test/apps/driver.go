//go:build unix

package apps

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
	"time"

	"shoal/test/apps/jobs"
)

//go:embed drivers
var drivers embed.FS

// driver runs the producers and workers of a job queue library in a child process, and records the calls that it
// prints. The process reads a driverConfig from the variable CONFIG, and stops its producers when its input ends.
type driver struct {
	*env
	library *jobs.Library
	file    string   // in drivers/
	command []string // that runs the file, which is its last argument

	stdin   io.Closer
	kill    context.CancelFunc
	log     string
	started chan struct{} // closed at the first call
	stopped chan struct{} // closed when the producers have stopped
	exited  chan struct{}
}

// driverConfig is the input of a driver.
type driverConfig struct {
	URLs    []string `json:"urls"`    // by node
	Clients int      `json:"clients"` // of each role at each node
	PauseMs int64    `json:"pauseMs"`
}

// driverLine is a line of its output: a call, or the op "stopped".
type driverLine struct {
	Op     op     `json:"op"`
	Node   int    `json:"node"`
	From   int64  `json:"from"` // Unix milliseconds
	To     int64  `json:"to"`
	Job    int    `json:"job"`
	Number string `json:"number"`
	Error  string `json:"error"`
	Broken bool   `json:"broken"`
}

// replyError is an error reply that the driver has received.
type replyError string

func (e replyError) Error() string { return string(e) }

// RedisError makes it a redis.Error.
func (replyError) RedisError() {}

var errBroken = errors.New("the connection broke")

func (l driverLine) call() call {
	c := call{op: l.Op, node: l.Node, job: l.Job, number: l.Number}
	c.from, c.to = time.UnixMilli(l.From), time.UnixMilli(l.To)
	if l.Broken {
		c.err = errBroken
	} else if l.Error != "" {
		c.err = replyError(l.Error)
	}
	return c
}

func (d *driver) config() []byte {
	config := driverConfig{Clients: clientsPerNode, PauseMs: d.pause().Milliseconds()}
	for _, n := range d.Nodes {
		url := "redis://" + n.Addr
		if d.Database != 0 {
			url += fmt.Sprint("/", d.Database)
		}
		config.URLs = append(config.URLs, url)
	}
	encoded, _ := json.Marshal(config) // strings and numbers
	return encoded
}

func (d *driver) start(ctx context.Context) error {
	environment, err := d.library.Prepare(ctx)
	if err != nil {
		return err
	}
	source, _ := drivers.ReadFile("drivers/" + d.file) // it is embedded
	if err := os.WriteFile(filepath.Join(d.Dir, d.file), source, 0o644); err != nil {
		return err
	}
	d.log = filepath.Join(d.Dir, d.library.Name+".log")
	log, err := os.Create(d.log)
	if err != nil {
		return err
	}
	defer log.Close()
	ctx, d.kill = context.WithCancel(ctx)
	cmd := exec.CommandContext(ctx, d.command[0], append(d.command[1:], "./"+d.file)...)
	cmd.Dir, cmd.Stderr = d.Dir, log
	cmd.Env = slices.Concat(os.Environ(), environment, []string{"CONFIG=" + string(d.config())})
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true} // RQ's workers are child processes
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) }
	stdin, errIn := cmd.StdinPipe()
	stdout, errOut := cmd.StdoutPipe()
	if err := errors.Join(errIn, errOut); err != nil {
		return err
	}
	if err := cmd.Start(); err != nil {
		return err
	}
	d.stdin, d.started, d.stopped, d.exited = stdin, make(chan struct{}), make(chan struct{}), make(chan struct{})
	d.running.Go(func() {
		d.follow(stdout)
		d.kill()
		_ = cmd.Wait() // it never ends by itself, so await reports any exit
		close(d.exited)
	})
	return d.await(d.started, "its first call")
}

// follow records the driver's calls until its output ends.
func (d *driver) follow(stdout io.Reader) {
	for lines, first := json.NewDecoder(stdout), true; ; first = false {
		var line driverLine
		if lines.Decode(&line) != nil {
			return
		}
		if first {
			close(d.started)
		}
		if line.Op == "stopped" {
			close(d.stopped)
		} else {
			d.record(line.call())
		}
	}
}

func (d *driver) await(event <-chan struct{}, what string) error {
	select {
	case <-event:
		return nil
	case <-d.exited:
		return fmt.Errorf("the driver exited before %s; see %s", what, d.log)
	case <-time.After(patience):
		return fmt.Errorf("the driver did not report %s within %v; see %s", what, patience, d.log)
	}
}

// stop stops the producers, lets the workers empty the list of waiting jobs, and ends the process.
func (d *driver) stop(ctx context.Context, waiting string) error {
	_ = d.stdin.Close() // await notices if the driver is gone
	if err := d.await(d.stopped, "the end of its producers"); err != nil {
		return err
	}
	drain(ctx, d.clients[0], waiting)
	d.kill()
	<-d.exited
	return nil
}
