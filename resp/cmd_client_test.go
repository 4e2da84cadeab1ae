package resp

import (
	"io"
	"runtime"
	"strings"
	"sync/atomic"
	"testing"
	"time"
)

// awaitBlocked waits until the given number of clients count as blocked.
func awaitBlocked(t *testing.T, s *Server, n int) {
	t.Helper()
	for deadline := time.Now().Add(10 * time.Second); s.Usage().Blocked != n; runtime.Gosched() {
		if time.Now().After(deadline) {
			t.Fatalf("%d clients are blocked, want %d", s.Usage().Blocked, n)
		}
	}
}

func TestPausedClientsAreBlocked(t *testing.T) {
	s, address := cmdServe(t, scripted())
	operator, writer, leaver := cmdDial(t, address), cmdDial(t, address), cmdDial(t, address)
	id := strings.TrimPrefix(writer.ask("CLIENT ID"), ":")
	operator.dialogue([]cmdCase{
		{"CLIENT PAUSE 100000 WRITE", "+OK"}, {"CLIENT PAUSE 0 WRITE", "+OK"}, // it does not shorten the pause
		{"SET k", "-ERR wrong number of arguments for 'set' command"},
		{"EVAL " + lua("#!lua flags=no-writes\nreturn 1") + " 0", ":1"},
	})
	io.WriteString(writer.conn, "get k\nset k 1\n")
	io.WriteString(leaver.conn, "set gone 1\n")
	if got := writer.read(); got != "nil" {
		t.Errorf("the read before the paused write answers %s", got)
	}
	awaitBlocked(t, s, 2)
	leaver.conn.Close()
	awaitBlocked(t, s, 1)
	operator.dialogue([]cmdCase{{"CLIENT UNBLOCK " + id, ":0"}, {"GET k", "nil"}, {"CLIENT UNPAUSE", "+OK"}})
	if got := writer.read(); got != "+OK" {
		t.Errorf("the paused write answers %s", got)
	}
	operator.dialogue([]cmdCase{{"MGET k gone", `["1" nil]`}, {"CLIENT PAUSE 1", "+OK"}, {"PING", "+PONG"}})
}

func TestClientKillMaxAge(t *testing.T) {
	var now atomic.Int64
	_, address := cmdServe(t, newCmdBackend(), func(o *Options) {
		o.Now = func() time.Time { return time.Unix(1e9+now.Load(), 0) }
	})
	old := cmdDial(t, address)
	old.ask("PING")
	now.Add(10)
	cmdDial(t, address).dialogue([]cmdCase{
		{"CLIENT KILL MAXAGE x", "-ERR maxage is not an integer or out of range"},
		{"CLIENT KILL MAXAGE 0", "-ERR maxage should be greater than 0"},
		{"CLIENT KILL MAXAGE 11", ":0"}, {"CLIENT KILL MAXAGE 10 SKIPME no", ":1"}, {"PING", "+PONG"},
	})
	if got := old.read(); got != "closed" {
		t.Errorf("the old connection reads %s", got)
	}
}

func TestWatchedKeysAndSwitchesAreShown(t *testing.T) {
	s, address := cmdServe(t, newCmdBackend())
	c := cmdDial(t, address)
	cmdDial(t, address).ask("WATCH a")
	c.dialogue([]cmdCase{{"WATCH a b", "+OK"}, {"CLIENT NO-EVICT ON", "+OK"}, {"CLIENT NO-TOUCH ON", "+OK"}})
	if got := c.ask("CLIENT INFO"); !strings.Contains(got, " flags=eT ") || !strings.Contains(got, " watch=2 ") {
		t.Error(got)
	}
	if u := s.Usage(); u.Watching != 2 || u.WatchedKeys != 2 {
		t.Errorf("%d clients watch %d keys", u.Watching, u.WatchedKeys)
	}
	c.ask("RESET")
	if got := c.ask("CLIENT INFO"); !strings.Contains(got, " flags=N ") || !strings.Contains(got, " watch=0 ") {
		t.Error(got)
	}
}

func TestACLLogEntriesKeepTheirIDs(t *testing.T) {
	var now atomic.Int64
	s, address := cmdServe(t, newCmdBackend(), func(o *Options) {
		o.Now = func() time.Time { return time.UnixMilli(now.Load()) }
	})
	c := cmdDial(t, address)
	for _, user := range []string{"a", "b", "a"} {
		now.Add(1000)
		c.ask("AUTH " + user + " wrong")
	}
	got := c.ask("ACL LOG")
	for _, want := range []string{
		`"entry-id" :0 "timestamp-created" :1000 "timestamp-last-updated" :3000`,
		`"entry-id" :1 "timestamp-created" :2000 "timestamp-last-updated" :2000`,
	} {
		if !strings.Contains(got, want) {
			t.Errorf("%s is missing in %s", want, got)
		}
	}
	if n := s.Stats().ACL.Auth.Load(); n != 3 {
		t.Errorf("%d failed logins are counted", n)
	}
}

func TestWaitAOFChecksItsArguments(t *testing.T) {
	cmdConnect(t, newCmdBackend()).dialogue([]cmdCase{
		{"WAITAOF x 0 0", "-ERR value is not an integer or out of range"},
		{"WAITAOF 2 0 0", "-ERR value is out of range, value must between 0 and 1"},
		{"WAITAOF 1 -1 0", "-ERR value is out of range, must be positive"},
		{"WAITAOF 1 0 -1", "-ERR timeout is negative"},
	})
}

func TestAnOperatorCanLogInToEndAPause(t *testing.T) {
	s, address := cmdServe(t, scripted())
	s.Settings().SetPassword("secret")
	cmdDial(t, address).dialogue([]cmdCase{{"AUTH secret", "+OK"}, {"CLIENT PAUSE 100000", "+OK"}})
	cmdDial(t, address).wantPrefixes([]cmdCase{{"HELLO 2 AUTH default secret", `["server"`}})
	cmdDial(t, address).dialogue([]cmdCase{{"AUTH secret", "+OK"}, {"CLIENT UNPAUSE", "+OK"}, {"PING", "+PONG"}})
}
