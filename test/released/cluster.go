package released

import (
	"cmp"
	"context"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"github.com/redis/go-redis/v9"
)

// member is a running node.
type member struct {
	process *exec.Cmd
	client  *redis.Client
	http    string
	log     string
}

// cluster is the nodes n1, n2 and n3, started with flags that every release has.
type cluster []*member

// startCluster brings n1 into a state in which it shows its optional names, too: it has keys, peers with a zone, an
// error reply, and hints for n3, which is down. With N=2, n1 takes the hints for the partitions that it does not own.
func startCluster(ctx context.Context, program, dir string) (c cluster, err error) {
	defer func() {
		if err != nil {
			for _, m := range c {
				text, _ := os.ReadFile(m.log) // the error says enough without it
				err = fmt.Errorf("%w\n%s:\n%s", err, filepath.Base(m.log), text)
			}
			c.stop()
		}
	}()
	addrs, err := freeAddresses(9)
	if err != nil {
		return nil, err
	}
	for i := range 3 {
		name, listen, peer, http := fmt.Sprint("n", i+1), addrs[3*i], addrs[3*i+1], addrs[3*i+2]
		args := []string{
			"serve", "--name", name, "--dir", filepath.Join(dir, name), "--listen", listen, "--peer", peer,
			"--http", http, "--zone", "z", "--n", "2", "--memory", "64mb",
		}
		if i > 0 {
			args = append(args, "--join", addrs[1])
		}
		m := &member{process: exec.Command(program, args...), http: http, log: filepath.Join(dir, name+".log")}
		if err := m.start(listen); err != nil {
			return c, err
		}
		c = append(c, m)
		err := await(ctx, name+" to join", func() bool {
			info := c[0].client.Info(ctx, "ring").Val()
			return strings.Contains(info, fmt.Sprintf("ring_live:%d\r", i+1)) && m.client.Ping(ctx).Err() == nil
		})
		if err != nil {
			return c, err
		}
	}
	if err := await(ctx, "the partitions to move", func() bool { return c.settled(ctx) }); err != nil {
		return c, err
	}
	c[2].kill()
	c[0].client.Do(ctx, "nosuchcommand")
	written := 0
	return c, await(ctx, "a hint for n3", func() bool {
		writes := c[0].client.Pipeline()
		for range 200 {
			written++
			writes.Set(ctx, fmt.Sprint("key", written), "value", time.Hour)
		}
		_, _ = writes.Exec(ctx) // some fail until n3 is known to be down
		return strings.Contains(c[0].client.Info(ctx, "repair").Val(), "repair_hints_for_n3:")
	})
}

// settled reports whether every node owns partitions and none is moving.
func (c cluster) settled(ctx context.Context) bool {
	for _, m := range c {
		ring := m.client.InfoMap(ctx, "ring").Val()["Ring"]
		if ring["ring_replicas"] == "0" || ring["ring_replicas_whole"] != ring["ring_replicas"] ||
			ring["ring_pending_transfers"] != "0" || cmp.Or(ring["ring_moving"], "0") != "0" {
			return false
		}
	}
	return true
}

func (m *member) start(addr string) error {
	log, err := os.Create(m.log)
	if err != nil {
		return err
	}
	defer func() { _ = log.Close() }() // the process has its own descriptor
	m.process.Stdout, m.process.Stderr = log, log
	m.client = redis.NewClient(&redis.Options{
		Addr: addr, Protocol: 2, DisableIdentity: true, MaxRetries: -1, DialerRetries: 1, ReadTimeout: time.Minute,
		PoolSize: 1000, // the pool stops dialling for a second after as many failures
	})
	return m.process.Start()
}

func (m *member) kill() {
	_ = m.process.Process.Kill() // it may have ended already
	_ = m.process.Wait()         // a killed process has no useful status
}

func (c cluster) stop() {
	for _, m := range c {
		m.kill()
		_ = m.client.Close() // nothing is pending
	}
}

// freeAddresses returns loopback addresses on which nothing listens.
func freeAddresses(n int) (addrs []string, err error) {
	for range n {
		ln, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			return nil, err
		}
		defer func() { _ = ln.Close() }() // all stay open until the last is found, so that they differ
		addrs = append(addrs, ln.Addr().String())
	}
	return addrs, nil
}

func await(ctx context.Context, what string, done func() bool) error {
	for !done() {
		select {
		case <-ctx.Done():
			return fmt.Errorf("waiting for %s: %w", what, ctx.Err())
		case <-time.After(50 * time.Millisecond):
		}
	}
	return nil
}
