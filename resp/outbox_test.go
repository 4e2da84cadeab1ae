package resp

import (
	"io"
	"testing"
)

// A client takes whatever follows the reply to RESET for the reply to its next command.
func TestNoMessageFollowsReset(t *testing.T) {
	_, c, _ := pubsubClients(t)
	c.ask("HELLO 3")
	io.WriteString(c.conn, "subscribe n\npublish n hello\nreset\n")
	c.expect(`>["subscribe" "n" :1]`, ":1", `>["message" "n" "hello"]`, "+RESET")
	c.dialogue([]cmdCase{{"MONITOR", "+OK"}, {"RESET", "+RESET"}, {"PING", "+PONG"}})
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
