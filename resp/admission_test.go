package resp

import (
	"io"
	"strings"
	"testing"

	"shoal/internal/wire"
)

// SELECT ends a segment of the transaction, so the rules change after the first write and before the second is checked.
func TestATransactionKeepsTheRulesOfItsStart(t *testing.T) {
	b := newNoteBackend()
	s, address := serveLoopback(t, Options{Backend: b, Commands: Commands()})
	c := cmdDial(t, address)
	c.dialogue([]cmdCase{{"ACL SETUSER shop on >secret +@all ~*", "+OK"}, {"AUTH shop secret", "+OK"}})
	b.onExec = func([]wire.Op) {
		if err := s.opts.Users.Set("shop", []string{"-set"}, s.enforcer(nil)); err != nil {
			t.Error(err)
		}
	}
	c.dialogue([]cmdCase{
		{"MULTI", "+OK"}, {"SET a 1", "+QUEUED"}, {"SELECT 0", "+QUEUED"}, {"SET a 2", "+QUEUED"},
		{"EXEC", "[+OK +OK +OK]"},
		{"SET a 3", "-NOPERM User shop has no permissions to run the 'set' command"},
	})
}

func TestAUTHInATransactionAppliesToItsLaterSegments(t *testing.T) {
	c := cmdConnect(t, newCmdBackend())
	c.wantPrefixes([]cmdCase{
		{"ACL SETUSER reader on >secret +@all -set ~*", "+OK"},
		{"MULTI", "+OK"}, {"AUTH reader secret", "+QUEUED"}, {"SELECT 1", "+QUEUED"}, {"SET a 1", "+QUEUED"},
		{"EXEC", "[+OK +OK -NOPERM"},
	})
}

func TestACommandThatIsDispatchedAgainRunsAndCountsOnce(t *testing.T) {
	b := newNoteBackend()
	s, address := serveLoopback(t, Options{Backend: b, Commands: Commands()})
	c := cmdDial(t, address)
	c.dialogue([]cmdCase{{"ACL SETUSER shop on >secret +@all ~*", "+OK"}, {"AUTH shop secret", "+OK"}})
	b.onExec = func([]wire.Op) {
		if err := s.opts.Users.Set("shop", []string{"-del"}, s.enforcer(nil)); err != nil {
			t.Error(err)
		}
	}
	io.WriteString(c.conn, "SET a 1\r\nECHO once\r\nPING\r\n")
	if got := c.read() + " " + c.read() + " " + c.read(); got != `+OK "once" +PONG` {
		t.Errorf("the replies are %s", got)
	}
	if stats := c.ask("INFO commandstats"); !strings.Contains(stats, "cmdstat_echo:calls=1,") {
		t.Errorf("ECHO is not counted once: %s", stats)
	}
}

func TestAScriptKeepsTheRulesOfItsStart(t *testing.T) {
	s, address := cmdServe(t, newCmdBackend())
	admin := cmdDial(t, address)
	admin.dialogue([]cmdCase{{"ACL SETUSER shop on +set ~*", "+OK"}})
	running := s.ScriptRules("shop")
	admin.dialogue([]cmdCase{{"ACL DELUSER shop", ":1"}})
	set := [][]byte{[]byte("set"), []byte("a"), []byte("1")}
	if why := running(set, true); why != "" {
		t.Errorf("the running script is refused: %s", why)
	}
	if s.ScriptRules("shop")(set, true) == "" {
		t.Error("a later script is not refused")
	}
}
