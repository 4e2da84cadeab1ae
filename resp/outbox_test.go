package resp

import (
	"bytes"
	"io"
	"net"
	"strconv"
	"testing"

	"shoal/internal/acl"
	"shoal/internal/pubsub"
)

// A client takes whatever follows the reply to RESET for the reply to its next command.
func TestNoMessageFollowsReset(t *testing.T) {
	_, c, _ := pubsubClients(t)
	c.ask("HELLO 3")
	io.WriteString(c.conn, "subscribe n\npublish n hello\nreset\n")
	c.expect(`>["subscribe" "n" :1]`, ":1", `>["message" "n" "hello"]`, "+RESET")
	c.dialogue([]cmdCase{{"MONITOR", "+OK"}, {"RESET", "+RESET"}, {"PING", "+PONG"}})
}

func TestASubscriberWithABacklogCanUnsubscribe(t *testing.T) {
	s, c, _ := pubsubClients(t)
	c.ask("SUBSCRIBE n")
	c.conn.(*net.TCPConn).SetReadBuffer(256 << 10)
	// A socket holds less than one such message.
	m := pubsub.Message{Kind: pubsub.Channel, Channel: []byte("n"), Body: make([]byte, 8<<20)}
	encoded := int64(len("*3\r\n$7\r\nmessage\r\n$1\r\nn\r\n$8388608\r\n\r\n") + len(m.Body))
	s.Deliver(m)
	c.in.Peek(1)
	io.WriteString(c.conn, "unsubscribe\n")
	for s.Deliver(m) == 1 {
		if _, err := io.CopyN(io.Discard, c.in, encoded); err != nil {
			t.Fatalf("it is still subscribed: %v", err)
		}
	}
	if n := s.Stats().CutOff.Load(); n != 0 {
		t.Errorf("%d were cut off", n)
	}
}

func TestALargeMessageCountsOnceForAllSubscribers(t *testing.T) {
	s := NewServer(Options{Backend: newCmdBackend(), Commands: Commands()})
	s.Settings().ClientMemory.Store(4 << 20)
	var clients []*Conn
	for range 10 {
		c := s.newConn(&scriptConn{})
		s.clients.add(c, DefaultMaxClients)
		s.broker.set(c, pubsub.Channel, "n", true)
		s.opts.Relay.Listen(pubsub.Channel, []string{"n"}, 1)
		clients = append(clients, c)
	}
	s.Deliver(pubsub.Message{Kind: pubsub.Channel, Channel: []byte("n"), Body: make([]byte, 1<<20)})
	if n := s.Stats().CutOff.Load(); n != 0 {
		t.Errorf("%d were cut off", n)
	}
	clients[0].socket.outbox.Load().take() // it ends while it writes
	for _, c := range clients {
		if n := s.sockets.outboxBytes.Load(); n>>20 != 1 {
			t.Fatalf("the outboxes count %d bytes", n)
		}
		s.forget(c)
	}
	if n := s.sockets.outboxBytes.Load(); n != 0 {
		t.Errorf("%d bytes are left", n)
	}
}

// An invalidation can be on its way to a client that is just leaving.
func TestAMessageForAClientThatHasGoneIsNotCounted(t *testing.T) {
	s := NewServer(Options{Backend: newCmdBackend(), Commands: Commands()})
	c := s.newConn(&scriptConn{})
	s.forget(c)
	s.broker.pusher.push(c, bytes.Repeat([]byte("x"), 10))
	if n := s.sockets.outboxBytes.Load(); n != 0 {
		t.Errorf("%d bytes are left", n)
	}
}

func TestABlockedClientThatWasSentAMessageIsSeenToLeave(t *testing.T) {
	s, c, publisher := pubsubClients(t)
	c.ask("HELLO 3")
	c.ask("SUBSCRIBE n")
	io.WriteString(c.conn, "blpop jobs 0\n")
	awaitBlocked(t, s, 1)
	publisher.dialogue([]cmdCase{{"PUBLISH n hello", ":1"}, {"PING", "+PONG"}})
	c.conn.Close()
	awaitBlocked(t, s, 0)
}

// A change of a user checks each of its subscribers, while no message can be delivered.
func TestCheckingASubscriberIgnoresTheChannelsOfOthers(t *testing.T) {
	s := NewServer(Options{Backend: newCmdBackend(), Commands: Commands()})
	c, other, user := s.newConn(&scriptConn{}), s.newConn(&scriptConn{}), s.opts.Users.Named(acl.Default)
	s.broker.set(c, pubsub.Channel, "n", true)
	check := func() { s.broker.hasForbidden(c, user) }
	alone := testing.AllocsPerRun(10, check)
	for i := range 1000 {
		s.broker.set(other, pubsub.Channel, strconv.Itoa(i), true)
	}
	if n := testing.AllocsPerRun(10, check); n > alone {
		t.Errorf("it allocates %v times, and %v times without other channels", n, alone)
	}
}
