package resp

import (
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
