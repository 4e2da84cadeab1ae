package resp

import (
	"bufio"
	"io"
	"strings"
	"testing"

	"shoal/internal/wire"
)

// Input that a closed socket has not read would make the kernel drop the replies that it has not sent.
func TestAKilledClientThatSendsMoreGetsItsWholeReply(t *testing.T) {
	b := newNoteBackend()
	s, address := serveLoopback(t, Options{Backend: b})
	value := strings.Repeat("x", 1<<20)
	cmdDial(t, address).dialogue([]cmdCase{{"SET job " + value, "+OK"}})

	worker := dial(t, address)
	b.onExec = func([]wire.Op) {
		io.WriteString(worker, "PING\r\n")
		for _, c := range s.clients.open() {
			c.kill()
		}
	}
	io.WriteString(worker, "GET job\r\n")
	got, err := io.ReadAll(bufio.NewReader(worker))
	if want := "$1048576\r\n" + value + "\r\n"; string(got) != want || err != nil {
		t.Errorf("%d of %d bytes have arrived, %v", len(got), len(want), err)
	}
}
