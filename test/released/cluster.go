package released

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/redis/go-redis/v9"

	"shoal/test/launch"
)

// member is a running node.
type member struct {
	*launch.Process
	client *redis.Client
}

// startCluster starts the nodes n1, n2 and n3, with flags that every release has.
func startCluster(ctx context.Context, g *launch.Group, program string) error {
	for i := range 3 {
		n, err := g.Node(program, "--zone", "z", "--n", "2", "--memory", "64mb")
		if err != nil {
			return err
		}
		first := g.Processes[0]
		if i > 0 {
			n.Args = append(n.Args, "--join", first.Peer)
		}
		if err := n.Restart(ctx); err != nil {
			return err
		}
		if err := first.AwaitReply(ctx, fmt.Sprintf("ring_live:%d\r", i+1), "INFO", "ring"); err != nil {
			return err
		}
	}
	return launch.AwaitSettled(ctx, g.Processes)
}

func connect(node *launch.Process) *member {
	return &member{node, redis.NewClient(&redis.Options{
		Addr: node.Addr, Protocol: 2, DisableIdentity: true, MaxRetries: -1, ReadTimeout: time.Minute,
	})}
}

// showOptionalNames brings a node into a state in which it shows all its names: besides peers with a zone, it has keys,
// an error reply, and hints for another node, which is killed. With N=2, it takes the hints for the partitions that it
// does not own.
func (m *member) showOptionalNames(ctx context.Context, other *launch.Process) error {
	other.Kill()
	m.client.Do(ctx, "nosuchcommand")
	written := 0
	return m.Await(ctx, "has a hint", func() error {
		writes := m.client.Pipeline()
		for range 200 {
			written++
			writes.Set(ctx, fmt.Sprint("key", written), "value", time.Hour)
		}
		_, _ = writes.Exec(ctx) // some fail until the other node is known to be down
		if !strings.Contains(m.client.Info(ctx, "repair").Val(), "repair_hints_for_"+other.Name+":") {
			return errors.New("INFO shows none")
		}
		return nil
	})
}
