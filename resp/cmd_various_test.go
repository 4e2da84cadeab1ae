package resp

import (
	"io"
	"strings"
	"testing"

	"shoal/internal/wire"
)

// The replies are those of Redis 7.0.15, except for numbers that describe how shoal stores a value.
func TestObjectAndMemory(t *testing.T) {
	b := newCmdBackend()
	cmdConnect(t, b).dialogue([]cmdCase{
		{"MSET a 1 b hello c " + strings.Repeat("x", 45) + " d 01", "+OK"},
		{"OBJECT ENCODING a", `"int"`}, {"OBJECT ENCODING b", `"embstr"`}, {"OBJECT ENCODING c", `"raw"`},
		{"OBJECT ENCODING d", `"embstr"`}, {"OBJECT ENCODING nosuch", "nil"},
		{"OBJECT REFCOUNT b", ":1"}, {"OBJECT REFCOUNT nosuch", "nil"}, {"OBJECT IDLETIME a", ":0"},
		{"OBJECT IDLETIME nosuch", "nil"},
		{"OBJECT FREQ a", "-ERR An LFU maxmemory policy is not selected, access frequency not tracked. Please note " +
			"that when switching between policies at runtime LRU and LFU data will take some time to adjust."},
		{"OBJECT FREQ nosuch", "nil"}, {"OBJECT FREQ", "-ERR wrong number of arguments for 'object|freq' command"},
		{"OBJECT", "-ERR wrong number of arguments for 'object' command"},
		{"OBJECT FOO a", "-ERR unknown subcommand 'FOO'. Try OBJECT HELP."},
		{"MEMORY USAGE b", ":54"}, {"MEMORY USAGE b SAMPLES 0", ":54"}, {"MEMORY USAGE nosuch", "nil"},
		{"MEMORY USAGE b SAMPLES -1", "-ERR syntax error"},
		{"MEMORY USAGE b SAMPLES x", "-ERR value is not an integer or out of range"},
		{"MEMORY USAGE b FOO 1", "-ERR syntax error"}, {"MEMORY USAGE b SAMPLES", "-ERR syntax error"},
		{"COMMAND GETKEYS OBJECT ENCODING k", `["k"]`},
	})
}

func TestEveryContainerHasHelp(t *testing.T) {
	c := cmdConnect(t, newCmdBackend())
	for _, cmd := range Commands().All() {
		if len(cmd.Subcommands) == 0 {
			continue
		}
		got := c.ask(cmd.Name + " HELP")
		for _, sub := range cmd.Subcommands {
			if !strings.Contains(got, "+"+strings.ToUpper(sub.Name)) || sub.Help.Summary == "" {
				t.Errorf("%s HELP does not list %s: %s", cmd.Name, sub.Name, got)
			}
		}
	}
	if got := c.ask("MEMORY HELP"); !strings.Contains(got, "+USAGE <key> [SAMPLES <count>] ") {
		t.Error(got)
	}
}

func TestFunctionLolwutWaitAndShutdownArguments(t *testing.T) {
	cmdConnect(t, newCmdBackend()).dialogue([]cmdCase{
		{"FUNCTION FLUSH", "+OK"}, {"FUNCTION FLUSH ASYNC", "+OK"},
		{"FUNCTION FLUSH FOO", "-ERR FUNCTION FLUSH only supports SYNC|ASYNC option"},
		{"FUNCTION FLUSH SYNC x",
			"-ERR unknown subcommand or wrong number of arguments for 'FLUSH'. Try FUNCTION HELP."},
		{"FUNCTION LIST", "[]"}, {"FUNCTION LIST WITHCODE LIBRARYNAME x", "[]"},
		{"FUNCTION LIST LIBRARYNAME", "-ERR library name argument was not given"},
		{"FUNCTION LIST WITHCODE WITHCODE", "-ERR Unknown argument WITHCODE"},
		{"FUNCTION LOAD x", "-ERR Missing library metadata"},
		{"LOLWUT", `"Redis ver. 7.4.1\n"`}, {"LOLWUT VERSION x", "-ERR value is not an integer or out of range"},
		{"WAIT x 10", "-ERR value is not an integer or out of range"},
		{"WAIT 1 x", "-ERR timeout is not an integer or out of range"}, {"WAIT 1 -1", "-ERR timeout is negative"},
		{"SHUTDOWN FOO", "-ERR syntax error"}, {"SHUTDOWN ABORT", "-ERR No shutdown in progress."},
		{"SHUTDOWN SAVE NOSAVE", "-ERR syntax error"}, {"SHUTDOWN NOSAVE ABORT", "-ERR syntax error"},
		{"MULTI", "+OK"}, {"SHUTDOWN", "-ERR Command not allowed inside a transaction"},
	})
}

// WAIT does not count copies that a write may lack.
func TestWaitCountsCopies(t *testing.T) {
	b := newCmdBackend()
	b.ring = nil // as many nodes as needed
	c := cmdConnect(t, b)
	b.fails["k"] = wire.Result{Status: wire.Uncertain, Reached: 1, Wanted: 2}
	c.dialogue([]cmdCase{
		{"SET a 1", "+OK"}, {"WAIT 1 0", ":1"},
		{"SET k 1", "-UNCERTAIN write reached 1 of 2 replicas; it may or may not be applied"},
		{"SET a 1", "+OK"}, {"WAIT 1 0", ":0"}, {"WAIT 1 0", ":1"},
	})
}

func TestShutdownEndsTheConnection(t *testing.T) {
	asked := make(chan bool, 1)
	_, addr := serveLoopback(t, Options{Commands: Commands(), Shutdown: func() { asked <- true }})
	c := dial(t, addr)
	io.WriteString(c, "SHUTDOWN NOSAVE\nPING\n")
	if got, err := io.ReadAll(c); len(got) > 0 || err != nil {
		t.Errorf("%q, %v", got, err)
	}
	<-asked
}

func TestClientReply(t *testing.T) {
	c := cmdConnect(t, newCmdBackend())
	io.WriteString(c.conn, strings.Join([]string{
		"set a 1", "client reply skip", "get a", "get a", "client reply off", "set a 2", "nosuch", "client reply skip",
		"ping", "client reply on", "get a",
		"client reply skip", "nosuch", "client reply off", "client reply on", "client reply maybe", "client reply off",
		"reset", "get a", ""}, "\n"))
	for _, want := range []string{"+OK", `"1"`, "+OK", `"2"`, "+OK", "-ERR syntax error", "+RESET", `"2"`} {
		if got := c.read(); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}

// The replies are those of Redis 7.4.
func TestSkippingACommandThatChangesTheReplyMode(t *testing.T) {
	for commands, want := range map[string]string{
		"client reply off\necho 1\nclient reply on": "+OK",
		"client reply skip\necho 1\necho 2":         `"2"`,
		"client reply on":                           "+OK",
		"reset\necho 1":                             `"1"`,
	} {
		c := cmdConnect(t, newCmdBackend())
		io.WriteString(c.conn, "client reply skip\n"+commands+"\n")
		c.expect(want)
	}
}

func TestClientKill(t *testing.T) {
	_, address := cmdServe(t, newCmdBackend())
	c := cmdDial(t, address)
	others := make([]*cmdClient, 3)
	for i := range others {
		others[i] = cmdDial(t, address)
		others[i].ask("PING")
	}
	c.dialogue([]cmdCase{
		{"CLIENT KILL ID 999", ":0"}, {"CLIENT KILL 1.2.3.4:5", "-ERR No such client"},
		{"CLIENT KILL FOO bar", "-ERR syntax error"},
		{"CLIENT KILL ID 0", "-ERR client-id should be greater than 0"},
		{"CLIENT KILL ADDR 1.2.3.4:5 ID", "-ERR syntax error"}, {"CLIENT KILL ID 1 SKIPME foo", "-ERR syntax error"},
		{"CLIENT KILL TYPE foo", "-ERR Unknown client type 'foo'"}, {"CLIENT KILL USER foo", "-ERR No such user 'foo'"},
		{"CLIENT KILL TYPE pubsub", ":0"},
		{"CLIENT KILL " + others[0].conn.LocalAddr().String(), "+OK"},
		{"CLIENT KILL ADDR " + others[1].conn.LocalAddr().String() + " USER default", ":1"},
		{"CLIENT KILL LADDR " + address, ":1"}, {"PING", "+PONG"},
		{"CLIENT KILL LADDR " + address + " SKIPME no", ":1"}, {"PING", "closed"},
	})
	for i, other := range others {
		if got := other.read(); got != "closed" {
			t.Errorf("client %d: %s", i, got)
		}
	}
}

func TestClientSwitches(t *testing.T) {
	cmdConnect(t, newCmdBackend()).dialogue([]cmdCase{
		{"CLIENT NO-EVICT on", "+OK"}, {"CLIENT NO-EVICT foo", "-ERR syntax error"}, {"CLIENT NO-TOUCH off", "+OK"},
		{"CLIENT GETREDIR", ":-1"},
		{"CLIENT PAUSE x", "-ERR timeout is not an integer or out of range"},
		{"CLIENT PAUSE -1", "-ERR timeout is negative"},
		{"CLIENT PAUSE 1 foo", "-ERR CLIENT PAUSE mode must be WRITE or ALL"}, {"CLIENT PAUSE 0", "+OK"},
		{"PING", "+PONG"}, {"CLIENT UNPAUSE", "+OK"},
	})
}

// Commands that a pause delays are answered after it, in order.
func TestClientPause(t *testing.T) {
	_, address := cmdServe(t, newCmdBackend())
	operator, writer, reader := cmdDial(t, address), cmdDial(t, address), cmdDial(t, address)
	writer.ask("MULTI")
	writer.ask("SET k 1")
	operator.ask("CLIENT PAUSE 9223372036854775807 WRITE")
	io.WriteString(writer.conn, "exec\nget k\n")
	reader.dialogue([]cmdCase{{"GET k", "nil"}, {"PING", "+PONG"}})
	operator.ask("CLIENT PAUSE 9223372036854775807")
	io.WriteString(reader.conn, "get k\n")
	operator.ask("CLIENT UNPAUSE")
	if got := writer.read() + writer.read(); got != `[+OK]"1"` {
		t.Error(got)
	}
	if got := reader.read(); got != "nil" && got != `"1"` {
		t.Error(got)
	}
	operator.ask("CLIENT PAUSE 9223372036854775807")
	io.WriteString(reader.conn, "get k\n") // the server closes the connection anyway
}
