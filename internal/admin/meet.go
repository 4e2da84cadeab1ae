package admin

import (
	"fmt"
	"net"
	"strconv"

	"shoal/ring"
)

// meet is CLUSTER MEET. An empty one-node cluster restarts with a new identity and joins the cluster of another node.
// args are that node's host, its client port and, optionally, its peer port.
func (o *Operator) meet(m *ring.Map, args []string) error {
	port, err := strconv.Atoi(args[1])
	if err == nil && len(args) > 2 {
		port, err = strconv.Atoi(args[2])
	} else {
		port += PeerPortOffset
	}
	if err != nil || port <= 0 || port > 65535 {
		//lint:ignore ST1005 the text is that of Redis
		return fmt.Errorf("Invalid node address specified: %s:%s", args[0], args[1])
	}
	at := net.JoinHostPort(args[0], strconv.Itoa(port))
	if len(m.Members) > 1 {
		host, port, _ := net.SplitHostPort(o.Self.Client)
		return fmt.Errorf("this node is already in a cluster with other nodes: on the node that should join, run "+
			"CLUSTER MEET %s %s", host, port)
	}
	if err := o.Peers.CheckJoinable(at); err != nil {
		return err
	}
	return o.Restarter.ResetAndJoin(at)
}
