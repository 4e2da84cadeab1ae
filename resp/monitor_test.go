package resp

import (
	"regexp"
	"strings"
	"testing"
)

// The lines are Redis's: a transaction's commands are shown when they run, and passwords are never shown.
func TestMonitor(t *testing.T) {
	s, address := cmdServe(t, newCmdBackend())
	m, c := cmdDial(t, address), cmdDial(t, address)
	if got := m.ask("MONITOR"); got != "+OK" {
		t.Fatal(got)
	}
	if s.monitors.n.Load() != 1 {
		t.Fatal("it has the answer, and is shown nothing yet")
	}
	for _, line := range []string{
		`SET "a\x20b" "x\"y\n\x01é"`, "MULTI", "GET a", "PING", "EXEC", "AUTH secret", "HELLO 3 AUTH default secret",
		"CONFIG GET port", "NOSUCH", "GET", "PING",
	} {
		c.ask(line)
	}
	want := []string{
		`"SET" "a b" "x\"y\n\x01\xc3\xa9"`, `"MULTI"`, `"GET" "a"`, `"PING"`, `"EXEC"`, `"AUTH" "(redacted)"`,
		`"HELLO" "3" "AUTH" "(redacted)" "(redacted)"`, `"PING"`,
	}
	head := regexp.MustCompile(`^\+4000000000\.000000 \[0 127\.0\.0\.1:\d+\] `)
	for _, line := range want {
		got := m.read()
		if !head.MatchString(got) || head.ReplaceAllString(got, "") != line {
			t.Errorf("%s, want %s", got, line)
		}
	}
	if got := c.ask("CLIENT LIST"); !strings.Contains(got, "flags=O ") {
		t.Error(got)
	}
	m.ask("RESET")
	if s.monitors.n.Load() != 0 {
		t.Error("RESET ends it")
	}
	m.ask("MONITOR")
	m.conn.Close()
	for s.monitors.n.Load() != 0 {
		c.ask("PING")
	}
	c.dialogue([]cmdCase{
		{"MULTI", "+OK"}, {"MONITOR", "+QUEUED"}, {"EXEC", "[-ERR MONITOR isn't allowed for DENY BLOCKING client]"},
	})
}
