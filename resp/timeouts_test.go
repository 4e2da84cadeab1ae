package resp

import (
	"bufio"
	"net"
	"testing"
	"testing/synctest"
	"time"
)

// pipeClient connects to a server without a socket, so that a test can run in virtual time.
func pipeClient(t *testing.T, s *Server) *cmdClient {
	t.Helper()
	client, end := net.Pipe()
	t.Cleanup(func() { client.Close() })
	c := s.newConn(end)
	if err := s.clients.add(c, DefaultMaxClients); err != nil {
		t.Fatal(err)
	}
	go s.serve(c)
	return &cmdClient{t, client, bufio.NewReader(client)}
}

func TestTheTimeForAuthBeginsAgainAfterReset(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := NewServer(Options{Backend: newCmdBackend(), Commands: Commands()})
		s.Settings().SetPassword("secret")
		c := pipeClient(t, s)
		c.dialogue([]cmdCase{{"AUTH secret", "+OK"}})
		time.Sleep(time.Hour)
		c.dialogue([]cmdCase{{"RESET", "+RESET"}, {"AUTH secret", "+OK"}, {"RESET", "+RESET"}})
		time.Sleep(20 * time.Second)
		c.dialogue([]cmdCase{{"RESET", "+RESET"}})
		time.Sleep(20 * time.Second)
		c.dialogue([]cmdCase{{"AUTH secret", "closed"}})
	})
}

func TestAMonitorHasNoIdleTimeout(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := NewServer(Options{Backend: newCmdBackend(), Commands: Commands()})
		s.Settings().IdleTimeout.Store(10)
		pipeClient(t, s).dialogue([]cmdCase{{"MONITOR", "+OK"}})
		time.Sleep(time.Minute)
		if s.ConnCount() != 1 {
			t.Error("it was disconnected")
		}
	})
}
