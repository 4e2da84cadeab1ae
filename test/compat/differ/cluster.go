package main

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"shoal/test/launch"
	"shoal/test/resptest"
	"shoal/test/smalldisk"
)

const (
	maxNodes  = 4 // in each site
	diskBytes = 1 << 30
	// nodeDeadline is generous, because replies are compared here, not how soon they come.
	nodeDeadline = "5s"
)

// station is where one worker runs its servers. Each has a loopback address of its own, and all have the same port.
type station struct {
	dir     string
	network string // the first three bytes of the addresses
	port    int
}

func (s station) host(n int) string { return s.network + "." + strconv.Itoa(n) }

// process is a server that the test has started.
type process struct{ *launch.Process }

// connect opens a connection, and makes sure that it leads to this process.
func (p *process) connect(ctx context.Context) (*resptest.Client, error) {
	c, err := resptest.Connect(ctx, p.Addr)
	if err != nil {
		return nil, err
	}
	info, err := ask(c, "info", "server")
	if err == nil && resptest.InfoField(info.Text, "process_id") != strconv.Itoa(p.PID()) {
		err = fmt.Errorf("another program listens at %s: choose another --port", p.Addr)
	}
	if err != nil {
		c.Close()
		return nil, err
	}
	return c, nil
}

// awaitPing waits until the process answers PING.
func (p *process) awaitPing(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, resptest.Patience)
	defer cancel()
	err := p.Await(ctx, "answers", func() error {
		c, err := p.connect(ctx)
		if err != nil {
			return err
		}
		defer c.Close()
		_, err = ask(c, "ping")
		return err
	})
	if err != nil && !p.Running() {
		return failf("exit", nil, "%s has exited: %s %s", p.Name, p.ExitMessage(), p.PanicLine())
	}
	return err
}

// poll repeats a check until it passes, and returns its last error if it does not in time.
func poll(ctx context.Context, limit time.Duration, check func() error) error {
	end := time.Now().Add(limit)
	for pause := time.Millisecond; ; pause = min(2*pause, retryPause) {
		err := check()
		if err == nil || time.Now().After(end) || ctx.Err() != nil {
			return err
		}
		time.Sleep(pause)
	}
}

const retryPause = 100 * time.Millisecond

// node is a process of shoal.
type node struct {
	process
	ctx  context.Context
	far  bool   // it is not in the site of the clients
	disk string // the file system that holds its data directory
	// open says that the node may be used. A change that runs beside the steps sets it.
	open atomic.Bool

	conn *resptest.Client // for the test's own commands; only the steps use it
}

// control returns the test's own connection to the node, with a database selected.
func (n *node) control(database int) (_ *resptest.Client, err error) {
	if n.conn != nil {
		if _, err := ask(n.conn, selectDB(database)...); err == nil {
			return n.conn, nil
		}
		n.disconnect() // the node may have restarted
	}
	if n.conn, err = n.connect(n.ctx); err != nil {
		return nil, err
	}
	if _, err = ask(n.conn, selectDB(database)...); err != nil {
		n.disconnect()
	}
	return n.conn, err
}

func (n *node) disconnect() {
	if n.conn != nil {
		n.conn.Close()
		n.conn = nil
	}
}

func (n *node) ask(database int, args ...string) (resptest.Reply, error) {
	c, err := n.control(database)
	if err != nil {
		return resptest.Reply{}, fmt.Errorf("%s: %w", n.Name, err)
	}
	reply, err := ask(c, args...)
	if err != nil {
		n.disconnect()
		return reply, fmt.Errorf("%s: %w", n.Name, err)
	}
	return reply, nil
}

// launch starts the process, and opens the node to clients once it answers.
func (n *node) launch() error {
	if err := n.Start(); err != nil {
		return err
	}
	if err := n.awaitPing(n.ctx); err != nil {
		return err
	}
	n.open.Store(true)
	return nil
}

// cluster is the nodes that one worker runs its seeds on.
type cluster struct {
	station
	ctx       context.Context
	group     launch.Group
	program   string
	flags     []string
	nodes     [2 * maxNodes]*node // those of the other site are in the second half; nil where there is no member
	founders  []int               // indexes into nodes
	threads   []string            // see scenario
	hasSites  bool
	changedAt time.Time // when it last settled after a change
	prefers   bool      // a node may be preferred
	created   int       // nodes so far
}

func startCluster(ctx context.Context, at station, program string, s *scenario) (c *cluster, err error) {
	c = &cluster{station: at, ctx: ctx, program: program, flags: s.nodeFlags(), hasSites: s.hasSites()}
	c.threads = s.threads
	for i := range s.nodes {
		c.founders = append(c.founders, i)
	}
	for i := range s.otherNodes {
		c.founders = append(c.founders, maxNodes+i)
	}
	if c.dir, err = os.MkdirTemp(at.dir, "cluster-"); err != nil {
		return c, err
	}
	c.group.Dir = c.dir
	for _, i := range c.founders {
		n, err := c.addNode(i >= maxNodes, "--expect", strconv.Itoa(len(c.founders)))
		if err != nil {
			return c, err
		}
		if err := n.Start(); err != nil {
			return c, err
		}
	}
	for _, n := range c.members() {
		if err := n.awaitPing(ctx); err != nil {
			return c, err
		}
		n.open.Store(true)
	}
	err = poll(ctx, resptest.Patience, c.settled)
	c.changedAt = time.Now()
	return c, err
}

// addNode prepares a node with an empty data directory, at the first free address of a site.
func (c *cluster) addNode(far bool, flags ...string) (*node, error) {
	c.created++
	i, site := slices.Index(c.nodes[:maxNodes], nil), clientSite
	if far {
		i, site = maxNodes+slices.Index(c.nodes[maxNodes:], nil), otherSite
	}
	name := "n" + strconv.Itoa(c.created)
	if c.hasSites {
		name = site + strconv.Itoa(c.created)
		flags = append(flags, "--site", site)
	}
	if c.threads != nil {
		flags = append(flags, "--threads", c.threads[(c.created-1)%len(c.threads)])
	}
	n := &node{ctx: c.ctx, far: far, disk: filepath.Join(c.dir, name)}
	if err := os.Mkdir(n.disk, 0o755); err != nil {
		return nil, err
	}
	if smalldisk.Inside() {
		if err := smalldisk.Mount(n.disk, diskBytes); err != nil {
			return nil, err
		}
	}
	var peers []string
	for j := range c.nodes {
		if j == i || c.nodes[j] != nil || slices.Contains(c.founders, j) {
			peers = append(peers, c.host(j+1)+":"+strconv.Itoa(c.port+launch.PeerOffset))
		}
	}
	at := launch.Place{Addr: c.host(i+1) + ":" + strconv.Itoa(c.port), Data: filepath.Join(n.disk, "data")}
	flags = slices.Concat([]string{"--join", strings.Join(peers, ","), "--deadline", nodeDeadline}, c.flags, flags)
	n.Process = c.group.NodeAt(at, name, c.program, flags...)
	c.nodes[i] = n
	return n, nil
}

// remove kills a node and deletes its data, but not its log.
func (c *cluster) remove(n *node) {
	n.open.Store(false)
	n.disconnect()
	n.Kill()
	if smalldisk.Inside() {
		_ = smalldisk.Unmount(n.disk) // at the latest, it ends with the program
	}
	_ = os.RemoveAll(n.disk) // the same
	c.nodes[slices.Index(c.nodes[:], n)] = nil
}

func (c *cluster) stop() {
	for _, n := range c.members() {
		c.remove(n)
	}
}

func (c *cluster) members() []*node {
	return slices.DeleteFunc(slices.Clone(c.nodes[:]), func(n *node) bool { return n == nil })
}

// running returns the nodes of all sites that may be used.
func (c *cluster) running() []*node {
	return slices.DeleteFunc(c.members(), func(n *node) bool { return !n.open.Load() })
}

// serving returns the nodes that clients may use.
func (c *cluster) serving() []*node { return inSite(c.running(), false) }

// inSite keeps the nodes of the other site, or else those of the clients' site.
func inSite(nodes []*node, far bool) []*node {
	return slices.DeleteFunc(nodes, func(n *node) bool { return n.far != far })
}

// suits reports whether a scenario can run on the cluster as it is.
func (c *cluster) suits(s *scenario) bool {
	near, far := inSite(c.members(), false), inSite(c.members(), true)
	return len(near) == s.nodes && len(far) == s.otherNodes && slices.Equal(c.flags, s.nodeFlags()) &&
		slices.Equal(c.threads, s.threads)
}

func (c *cluster) askEach(args ...string) error {
	for _, n := range c.running() {
		if _, err := n.ask(0, args...); err != nil {
			return failf("administration", nil, "%v", err)
		}
	}
	return nil
}

// settled fails unless the ring consists of the running nodes, all are in sync, and nothing moves.
func (c *cluster) settled() error {
	nodes := c.running()
	reply, err := nodes[0].ask(0, "ring", "status", "json")
	if err != nil {
		return err
	}
	var status struct {
		Settled bool
		Summary string
		Waiting []string
		Nodes   []struct{}
	}
	if err := json.Unmarshal([]byte(reply.Text), &status); err != nil {
		return err
	}
	if !status.Settled || len(status.Nodes) != len(nodes) {
		return fmt.Errorf("the ring has %d members: %s %s", len(status.Nodes), status.Summary,
			abbreviated(strings.Join(status.Waiting, "; "), 300))
	}
	return nil
}

// converged fails unless all owners of each partition hold the same rows.
func (c *cluster) converged() error {
	digests := map[string]string{}
	for _, n := range c.running() {
		reply, err := n.ask(0, "cluster", "digest")
		if err != nil {
			return err
		}
		for _, row := range reply.Items {
			partition := row.Items[0].Text
			if other, seen := digests[partition]; seen && other != row.String() {
				return fmt.Errorf("%s has the digest %s, and another owner %s", n.Name, row, other)
			}
			digests[partition] = row.String()
		}
	}
	return nil
}

// allInSync fails while a replica does not count toward a quorum. Its digest may agree with the others' by then.
func (c *cluster) allInSync() error {
	replicas, err := c.sum("ring_replicas")
	if err != nil {
		return err
	}
	inSync, err := c.sum("ring_replicas_whole")
	if err == nil && inSync != replicas {
		err = fmt.Errorf("%d of %d replicas are in sync", inSync, replicas)
	}
	return err
}

// healthy fails if a node has exited, has panicked, or has raised an alarm.
func (c *cluster) healthy() error {
	for _, n := range c.members() {
		if line := n.PanicLine(); line != "" {
			return failf("panic", nil, "%s: %s", n.Name, abbreviated(line, 400))
		}
		if n.open.Load() && !n.Running() {
			return failf("exit", nil, "%s has exited: %s", n.Name, n.ExitMessage())
		}
	}
	return nil
}

// sum adds up an INFO field over the running nodes.
func (c *cluster) sum(field string) (int, error) { return sumOver(c.running(), field) }

func sumOver(nodes []*node, field string) (total int, _ error) {
	for _, n := range nodes {
		info, err := n.ask(0, "info")
		if err != nil {
			return 0, err
		}
		value, err := strconv.Atoi(resptest.InfoField(info.Text, field))
		if err != nil {
			return 0, fmt.Errorf("INFO field %s: %w", field, err)
		}
		total += value
	}
	return total, nil
}
