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
