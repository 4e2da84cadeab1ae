package node

import (
	"context"
	"errors"
	"fmt"
	"net"
	"strconv"
	"time"

	"shoal/ring"
)

// metaResetAt is whom a node is to join that starts over, where an operator has said so.
const metaResetAt = "anew-at"

// meet is Redis's way to join: a node that founded a cluster of its own and holds nothing becomes a member of that of
// another node, whose client host and port are given, and the port for nodes if that is not 10000 more. It is a new
// node then, and started again.
func (o *operator) meet(m *ring.Map, args []string) error {
	port, err := strconv.Atoi(args[1])
	if err == nil && len(args) > 2 {
		port, err = strconv.Atoi(args[2])
	} else {
		port += peerPortOffset
	}
	if err != nil || port <= 0 || port > 65535 {
		//lint:ignore ST1005 the text is that of Redis
		return fmt.Errorf("Invalid node address specified: %s:%s", args[0], args[1])
	}
	at := net.JoinHostPort(args[0], strconv.Itoa(port))
	if len(m.Members) > 1 {
		host, port, _ := net.SplitHostPort(o.n.opts.Announce)
		return fmt.Errorf(
			"this node has a cluster with others: type it at the node that is to join, CLUSTER MEET %s %s", host, port)
	}
	ctx, cancel := context.WithTimeout(o.n.ctx, probeTimeout)
	defer cancel()
	err = errors.New("the name is not known to be any address")
	for _, addr := range o.n.asker.addresses(ctx, at) {
		id, e := o.n.transport.Probe(ctx, addr)
		if err = e; e == nil && id.Cluster == (ring.ClusterID{}) {
			return fmt.Errorf("the node at %s has no cluster yet", at)
		}
	}
	if err != nil {
		return fmt.Errorf("the node at %s cannot be joined: %w", at, err)
	}
	if err := o.n.store.SetMeta(metaResetAt, []byte(at)); err != nil {
		return err
	}
	ended := o.n.reset("an operator lets it join the node at " + at)
	if ended == nil {
		if err := o.n.store.SetMeta(metaResetAt, nil); err != nil { // it may start over some day for another reason
			return err
		}
		return fmt.Errorf("this node holds %d keys, and would lose them: start one with an empty folder",
			o.n.Status().OwnKeys)
	}
	o.n.spawn(func() {
		o.n.sleep(100 * time.Millisecond) // the answer goes first
		o.n.fail(ended)
	})
	return nil
}
