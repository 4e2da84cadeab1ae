package remote

import (
	"net"
	"testing"
)

func TestAClientThatReconnectsKeepsOnlyItsOpenConnections(t *testing.T) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close()
	var i interrupter
	defer i.closeAll()
	dial := i.DialHook(new(net.Dialer).DialContext)
	for n := range 10 {
		conn, err := dial(t.Context(), "tcp", listener.Addr().String())
		if err != nil {
			t.Fatal(err)
		}
		if n > 0 && n < 9 {
			conn.Close()
		}
	}
	if len(i.conns) != 2 {
		t.Errorf("%d connections are kept, and 2 are open", len(i.conns))
	}
}
