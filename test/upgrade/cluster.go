package main

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"time"

	"github.com/redis/go-redis/v9"

	"shoal/test/launch"
)

// process is one node. Every version is started with the same command line, which is that of the release.
type process struct {
	*launch.Process
	args   []string // for every start
	client *redis.Client
	up     bool // it was started, and not stopped since
}

func (p *process) start(program string, extra ...string) error {
	p.Program, p.Args, p.up = program, slices.Concat(p.args, extra), true
	return p.Start()
}

// stop ends the process with SIGTERM, or with SIGKILL, and waits for it.
func (p *process) stop(kill bool) error {
	wasUp := p.up
	p.up = false
	if wasUp && !kill {
		return p.Terminate(time.Minute)
	}
	p.Kill()
	return nil
}

func (p *process) awaitReady() error {
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	client := http.Client{Timeout: 5 * time.Second}
	return p.Await(ctx, "is ready", func() error {
		reply, err := client.Get("http://" + p.HTTP + "/readyz")
		if err != nil {
			return err
		}
		defer reply.Body.Close()
		if reply.StatusCode != http.StatusOK {
			return errors.New(reply.Status)
		}
		return nil
	})
}

type cluster []*process

// newCluster describes the nodes of a scenario, with their data directories and logs in dir. It starts none.
func newCluster(r release, s scenario, dir string, firstPort int) cluster {
	var peers []string
	for i := range s.nodes {
		peers = append(peers, addressOf(firstPort, i).peer)
	}
	var c cluster
	g := &launch.Group{Dir: dir}
	for i := range s.nodes {
		a := addressOf(firstPort, i)
		// So little memory makes a node move rows from its log to its sorted store.
		n := g.NodeAt(launch.Place{Addr: a.client, HTTP: a.http}, a.name, "", "--n", strconv.Itoa(s.copies),
			"--memory", "16mb")
		p := &process{Process: n, args: n.Args, client: redis.NewClient(clientOptions(n.Addr))}
		if s.standalone {
			p.args = append(p.args, "--standalone")
		}
		switch {
		case r.rolling() && s.nodes > 1:
			p.args = append(p.args, launch.Bootstrapping(peers)...)
		case !r.rolling():
			p.args = append(p.args, "--timeout", "5s")
			if i > 0 {
				p.args = append(p.args, "--join", peers[0])
			}
		}
		c = append(c, p)
	}
	return c
}

func (c cluster) clients() (all []*redis.Client) {
	for _, p := range c {
		all = append(all, p.client)
	}
	return all
}

func (c cluster) start(program string) error {
	for _, p := range c {
		if err := p.start(program); err != nil {
			return err
		}
	}
	for _, p := range c {
		if err := p.awaitReady(); err != nil {
			return err
		}
	}
	return nil
}

func (c cluster) stop(kill bool) (err error) {
	for _, p := range c {
		err = errors.Join(err, p.stop(kill))
	}
	return err
}

func (c cluster) close() {
	_ = c.stop(true) // nothing is left to verify
	for _, p := range c {
		_ = p.client.Close()
	}
}

// bootstrap starts a new cluster and writes the first part of the dataset.
func (c cluster) bootstrap(program string, s scenario, data *dataset) error {
	if err := c.start(program); err != nil {
		return err
	}
	if err := setModes(s, c.clients()...); err != nil {
		return err
	}
	if err := writeAll(c[0].client, data.early); err != nil {
		return err
	}
	if !data.siblings {
		return nil
	}
	return saveContext(c[0].client)
}

// fillAndStop plays a scenario with a release, up to the point where all nodes are stopped.
func (c cluster) fillAndStop(program string, s scenario, data *dataset) error {
	if err := c.bootstrap(program, s, data); err != nil {
		return err
	}
	running := c
	if n := len(c) - 1; n > 0 {
		running = c[:n]
		if err := errors.Join(c[n].stop(s.killed), awaitInfo("ring_live", n*n, running.clients()...)); err != nil {
			return err
		}
	}
	if err := writeAll(c[0].client, data.late); err != nil {
		return err
	}
	if data.rowFile && !running.hasRowFile() {
		return errors.New("the release wrote no row file")
	}
	hints, err := infoSum("repair_hints_waiting", running.clients()...)
	if err != nil || s.leavesHints() && hints == 0 {
		return fmt.Errorf("the release kept no hint (error: %v)", err)
	}
	if err := running.stop(s.killed); err != nil || !s.restamped {
		return err
	}
	return c[0].restamp(filepath.Join(filepath.Dir(program), "shoal-a190762"))
}

func (c cluster) hasRowFile() bool {
	return slices.ContainsFunc(c, func(p *process) bool {
		files, _ := fs.Glob(os.DirFS(p.Data), "log/*.row") // the pattern is valid
		return len(files) > 0
	})
}

// restamp adds the marker file to a directory of the first release and lets a190762 fail on it.
func (p *process) restamp(program string) error {
	if err := os.WriteFile(filepath.Join(p.Data, "shoal"), nil, 0o600); err != nil {
		return err
	}
	// It panics, and its exit status after that varies.
	exit := exec.Command(program, "serve", "--listen", p.Addr, "--dir", p.Data).Run()
	if run, _ := os.ReadFile(filepath.Join(p.Data, "run")); len(run) == 0 || run[0] != 2 {
		return fmt.Errorf("a190762 did not restamp the directory (error: %v)", exit)
	}
	return nil
}
