package launch

import (
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"strconv"
)

// PeerOffset is the distance from a node's client port to its default peer port, and to the bus of a Redis Cluster.
const PeerOffset = 10000

// These ports and their peer ports lie below those that the kernel gives to outgoing connections, one of which could
// otherwise take the port of a server while it is down. No script or golden file has a fixed port among them.
const firstPort, portCount = 12000, 3000

// Address is a port of the loopback interface.
func Address(port int) string { return "127.0.0.1:" + strconv.Itoa(port) }

// Ports reserves n consecutive TCP ports and their peer ports until the group is closed, and returns the first. No
// other group gets them, in this program or another, even while nothing listens on them.
func (g *Group) Ports(n int) (first int, err error) {
	start := rand.IntN(portCount) // a port that was just released is rarely the next one
	for i := range portCount {
		first = firstPort + (start+i)%(portCount-n+1)
		var locks []io.Closer
		if locks, err = reserve(first, n); err == nil {
			g.locks = append(g.locks, locks...)
			return first, nil
		}
		release(locks)
	}
	return 0, fmt.Errorf("no %d consecutive ports are free from %d on: %w", n, firstPort, err)
}

// reserve locks each port by binding the UDP port of the same number, which no server uses and which the kernel frees
// when this program ends. It also returns the locks that it took before an error.
func reserve(first, n int) (locks []io.Closer, _ error) {
	for port := first; port < first+n; port++ {
		lock, err := net.ListenPacket("udp", Address(port))
		if err != nil {
			return locks, err
		}
		locks = append(locks, lock)
		if err := probe(port); err != nil {
			return locks, err
		}
	}
	return locks, nil
}

// probe fails if something listens on a port or on its peer port, at any address.
func probe(port int) error {
	for _, port := range []int{port, port + PeerOffset} {
		listener, err := net.Listen("tcp", ":"+strconv.Itoa(port))
		if err != nil {
			return err
		}
		_ = listener.Close() // it has accepted nothing
	}
	return nil
}

func release(locks []io.Closer) {
	for _, lock := range locks {
		_ = lock.Close() // nothing was sent
	}
}
