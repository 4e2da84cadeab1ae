package launch

import (
	"cmp"
	"context"
	"fmt"
	"net"
	"path/filepath"
	"strconv"
	"strings"

	"shoal/test/resptest"
)

// NodeAt describes a node without starting it. It has the default peer port unless the place names another, and a
// data directory of its name unless the place does. Every release has the flags that say so.
func (g *Group) NodeAt(at Place, name, program string, flags ...string) *Process {
	at.Data = cmp.Or(at.Data, filepath.Join(g.Dir, name))
	args := []string{"serve", "--name", name, "--listen", at.Addr, "--dir", at.Data}
	if at.HTTP != "" {
		args = append(args, "--http", at.HTTP)
	}
	if at.Peer != "" {
		args = append(args, "--peer", at.Peer)
	} else {
		host, _, _ := net.SplitHostPort(at.Addr) // the node refuses a malformed address
		at.Peer = net.JoinHostPort(host, strconv.Itoa(at.Port()+PeerOffset))
	}
	p := g.Add(name, program, append(args, flags...)...)
	p.Place = at
	return p
}

// Node describes a node on reserved ports, without starting it. The first process of a group is called n1.
func (g *Group) Node(program string, flags ...string) (*Process, error) {
	port, err := g.Ports(2)
	if err != nil {
		return nil, err
	}
	return g.NodeAt(Place{Addr: Address(port), HTTP: Address(port + 1)}, g.nextName("n"), program, flags...), nil
}

func (g *Group) nextName(prefix string) string { return prefix + strconv.Itoa(len(g.Processes)+1) }

// Bootstrapping returns the flags with which nodes at these peer addresses bootstrap a cluster together.
func Bootstrapping(peers []string) []string {
	return []string{"--join", strings.Join(peers, ","), "--expect", strconv.Itoa(len(peers))}
}

// Peers returns the peer address of each node.
func Peers(nodes []*Process) (peers []string) {
	for _, n := range nodes {
		peers = append(peers, n.Peer)
	}
	return peers
}

// Bootstrap starts new nodes as one cluster, and waits until it has settled.
func Bootstrap(ctx context.Context, nodes []*Process) error {
	for _, n := range nodes {
		if len(nodes) > 1 {
			n.Args = append(n.Args, Bootstrapping(Peers(nodes))...)
		}
		if err := n.Start(); err != nil {
			return err
		}
	}
	return AwaitSettled(ctx, nodes)
}

// StartCluster bootstraps a cluster of count nodes, with any further flags of shoal serve.
func (g *Group) StartCluster(ctx context.Context, program string, count int, flags ...string) ([]*Process, error) {
	var nodes []*Process
	for range count {
		n, err := g.Node(program, flags...)
		if err != nil {
			return nil, err
		}
		nodes = append(nodes, n)
	}
	return nodes, Bootstrap(ctx, nodes)
}

// AwaitSettled waits until, in one pass, each node answers, sees so many nodes, has all its replicas in sync, and knows
// of no partition that moves. It gives up as soon as any of them exits, for which the others may be waiting.
func AwaitSettled(ctx context.Context, nodes []*Process) error {
	return await(ctx, nodes, "the cluster has settled", func() error {
		for _, n := range nodes {
			if err := n.settled(ctx, len(nodes)); err != nil {
				return fmt.Errorf("%s: %w", n.Name, err)
			}
		}
		return nil
	})
}

func (p Place) settled(ctx context.Context, members int) error {
	if _, err := p.Ask(ctx, "PING"); err != nil {
		return err
	}
	info, err := p.Ask(ctx, "INFO", "ring")
	if err != nil {
		return err
	}
	ring := func(name string) string { return resptest.InfoField(info.Text, "ring_"+name) }
	moving := cmp.Or(ring("moving"), "0") // the first release lacks the field
	if ring("live") != strconv.Itoa(members) || ring("replicas") == "0" || ring("replicas_whole") != ring("replicas") ||
		ring("pending_transfers") != "0" || moving != "0" {
		return fmt.Errorf("INFO has %s", strings.Fields(info.Text))
	}
	return nil
}

// StartDev starts shoal dev, a cluster in one process, and waits until all its nodes take commands on keys. They listen
// on consecutive ports, from that of the process on. Their deadline is long, because the machine may be busy.
func (g *Group) StartDev(
	ctx context.Context, program string, nodes int, standalone bool, flags ...string,
) (*Process, error) {
	port, err := g.Ports(nodes)
	if err != nil {
		return nil, err
	}
	name := g.nextName("dev")
	at := Place{Addr: Address(port), Data: filepath.Join(g.Dir, name)}
	p := g.Add(name, program, "dev", "--dir", at.Data, "--nodes", strconv.Itoa(nodes), "--port", strconv.Itoa(port),
		"--deadline", "30s")
	p.Place, p.Args = at, append(p.Args, flags...)
	if standalone {
		p.Args = append(p.Args, "--standalone")
	}
	if err := p.Start(); err != nil {
		return nil, err
	}
	return p, p.Await(ctx, "takes commands", func() error {
		for i := range nodes {
			if _, err := (Place{Addr: Address(port + i)}).Ask(ctx, "FLUSHALL"); err != nil {
				return err
			}
		}
		return nil
	})
}
