//go:build !unix

package resp

import "net"

// poller is not available on this platform, so an idle connection keeps its buffer.
type poller struct{}

func newPoller(net.Conn, readBuffer) *poller { return nil }

func (*poller) read() (int, error) { panic("resp: no poller") }
