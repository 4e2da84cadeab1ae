package verify

import (
	"fmt"
	"net"
)

// The ports lie below those that the kernel gives to outgoing connections, one of which could otherwise take the port
// of a node while it is down.
const (
	firstPort = 15000
	lastPort  = 32000
	blockSize = 1 + 7*nodeCount // the guard, three for each shoal node and four for each Redis node
)

// portBlock is a range of free loopback ports. A listener on the first one keeps other runs out of the range.
type portBlock struct {
	guard net.Listener
	next  int
}

func reservePorts() (*portBlock, error) {
	var err error
	for first := firstPort; first+blockSize <= lastPort; first += blockSize {
		var guard net.Listener
		if guard, err = net.Listen("tcp4", loopback(first)); err != nil {
			continue
		}
		for port := first + 1; port < first+blockSize && err == nil; port++ {
			err = tryPort(port)
		}
		if err == nil {
			return &portBlock{guard: guard, next: first + 1}, nil
		}
		_ = guard.Close()
	}
	return nil, fmt.Errorf("no %d consecutive ports are free between %d and %d: %w",
		blockSize, firstPort, lastPort, err)
}

func tryPort(port int) error {
	tcp, err := net.Listen("tcp4", loopback(port))
	if err != nil {
		return err
	}
	defer tcp.Close()
	udp, err := net.ListenPacket("udp4", loopback(port))
	if err != nil {
		return err
	}
	return udp.Close()
}

// take returns n unused addresses.
func (b *portBlock) take(n int) []string {
	addrs := make([]string, n)
	for i := range addrs {
		addrs[i] = loopback(b.next)
		b.next++
	}
	return addrs
}

func (b *portBlock) release() { _ = b.guard.Close() }

func loopback(port int) string { return fmt.Sprintf("127.0.0.1:%d", port) }

func portOf(addr string) string {
	_, port, _ := net.SplitHostPort(addr)
	return port
}
