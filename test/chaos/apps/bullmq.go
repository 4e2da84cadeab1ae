//go:build unix

package apps

import (
	"context"
	_ "embed"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"time"

	"shoal/test/compat/queues/jobs"
)

const (
	bullMQDatabase = 1
	bullMQPrefix   = "bull:jobs:"
)

//go:embed bullmq.js
var bullMQDriver string

// bullMQ runs bullmq.js.
type bullMQ struct {
	*env
	stdin   io.Closer
	kill    context.CancelFunc
	log     string
	started chan struct{} // closed at the first call
	stopped chan struct{} // closed when the producers have stopped
	exited  chan struct{}
}

// driverConfig is the input of bullmq.js.
type driverConfig struct {
	Addrs   []string `json:"addrs"`
	DB      int      `json:"db"`
	Clients int      `json:"clients"`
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

var errResent = errors.New("the connection broke, and ioredis resent the command")

func (l driverLine) call() call {
	c := call{op: l.Op, node: l.Node, job: l.Job, number: l.Number}
	c.from, c.to = time.UnixMilli(l.From), time.UnixMilli(l.To)
	if l.Broken {
		c.err = errResent
	} else if l.Error != "" {
		c.err = replyError(l.Error)
	}
	return c
}

func (b *bullMQ) start(ctx context.Context) error {
	environment, err := jobs.InstallBullMQ(ctx)
	if err != nil {
		return err
	}
	config := driverConfig{DB: bullMQDatabase, Clients: clientsPerNode, PauseMs: b.pause().Milliseconds()}
	for _, n := range b.Nodes {
		config.Addrs = append(config.Addrs, n.Addr)
	}
	encoded, _ := json.Marshal(config) // strings and numbers
	b.log = filepath.Join(b.Dir, "bullmq.log")
	log, err := os.Create(b.log)
	if err != nil {
		return err
	}
	defer log.Close()
	ctx, b.kill = context.WithCancel(ctx)
	cmd := exec.CommandContext(ctx, "node", "--eval", bullMQDriver)
	cmd.Env, cmd.Stderr = append(append(os.Environ(), environment...), "CONFIG="+string(encoded)), log
	stdin, errIn := cmd.StdinPipe()
	stdout, errOut := cmd.StdoutPipe()
	if err := errors.Join(errIn, errOut); err != nil {
		return err
	}
	if err := cmd.Start(); err != nil {
		return err
	}
	b.stdin, b.started, b.stopped, b.exited = stdin, make(chan struct{}), make(chan struct{}), make(chan struct{})
	b.running.Go(func() {
		b.follow(stdout)
		b.kill()
		_ = cmd.Wait() // it never ends by itself, so await reports any exit
		close(b.exited)
	})
	return b.await(b.started, "its first call")
}

// follow records the driver's calls until its output ends.
func (b *bullMQ) follow(stdout io.Reader) {
	for lines, first := json.NewDecoder(stdout), true; ; first = false {
		var line driverLine
		if lines.Decode(&line) != nil {
			return
		}
		if first {
			close(b.started)
		}
		if line.Op == "stopped" {
			close(b.stopped)
		} else {
			b.record(line.call())
		}
	}
}

func (b *bullMQ) await(event <-chan struct{}, what string) error {
	select {
	case <-event:
		return nil
	case <-b.exited:
		return fmt.Errorf("the driver exited before %s; see %s", what, b.log)
	case <-time.After(patience):
		return fmt.Errorf("the driver did not report %s within %v; see %s", what, patience, b.log)
	}
}

func (b *bullMQ) finish(ctx context.Context) (verdict, error) {
	_ = b.stdin.Close() // await notices if the driver is gone
	if err := b.await(b.stopped, "the end of its producers"); err != nil {
		return verdict{}, err
	}
	c := connect(b.Nodes[0], bullMQDatabase)
	defer c.Close()
	drain(ctx, c, bullMQPrefix+"wait")
	b.kill()
	<-b.exited
	jobOf := func(number string) (int, error) {
		var data struct {
			Job int `json:"job"`
		}
		text, err := c.HGet(ctx, bullMQPrefix+number, "data").Bytes()
		if err == nil {
			err = json.Unmarshal(text, &data)
		}
		return data.Job, err
	}
	// BullMQ fails a job without running it if two uncertain claims in a row have made it stall.
	left, err := storedJobs(jobOf, c.LRange(ctx, bullMQPrefix+"wait", 0, -1),
		c.LRange(ctx, bullMQPrefix+"active", 0, -1), c.ZRange(ctx, bullMQPrefix+"failed", 0, -1))
	return queueOutcome{calls: b.sorted(), left: left, likeBullMQ: true}.judge(), err
}
