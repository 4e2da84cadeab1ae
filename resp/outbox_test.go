package resp

import (
	"io"
	"net"
	"testing"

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
