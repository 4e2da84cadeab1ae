package resp

import (
	"bufio"
	"net"
	"testing"
	"testing/synctest"
	"time"

	"shoal/test/bubble"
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
	bubble.Test(t, func(t *testing.T) {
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
	bubble.Test(t, func(t *testing.T) {
		s := NewServer(Options{Backend: newCmdBackend(), Commands: Commands()})
		s.Settings().IdleTimeout.Store(10)
		pipeClient(t, s).dialogue([]cmdCase{{"MONITOR", "+OK"}})
		time.Sleep(time.Minute)
		if s.ConnCount() != 1 {
			t.Error("it was disconnected")
		}
	})
}

func TestANewTimeoutAppliesToIdleClients(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		s := NewServer(Options{Backend: newCmdBackend(), Commands: Commands()})
		setTimeout := func(seconds string) {
			synctest.Wait()
			if err := s.SetConfig([]string{"timeout", seconds}); err != nil {
				t.Fatal(err)
			}
		}
		pipeClient(t, s)
		for range 2 { // repeating the value does not postpone the end
			setTimeout("10")
			time.Sleep(6 * time.Second)
		}
		if s.ConnCount() != 0 {
			t.Error("a client that was idle before the change stays")
		}
		c := pipeClient(t, s)
		setTimeout("0")
		time.Sleep(time.Minute)
		c.dialogue([]cmdCase{{"PING", "+PONG"}})
	})
}
