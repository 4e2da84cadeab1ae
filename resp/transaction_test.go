package resp

import (
	"fmt"
	"io"
	"runtime"
	"strings"
	"testing"
	"time"

	"shoal/internal/wire"
	"shoal/ring"
)

// The replies are those of Redis 7.0.15.
func TestTransactions(t *testing.T) {
	_, address := cmdServe(t, newCmdBackend())
	for name, lines := range map[string][]cmdCase{
		"exec": {
			{"MULTI", "+OK"}, {"SET a 1", "+QUEUED"}, {"GET a", "+QUEUED"}, {"STRLEN a", "+QUEUED"},
			{"EXEC", `[+OK "1" :1]`},
			{"EXEC", "-ERR EXEC without MULTI"}, {"DISCARD", "-ERR DISCARD without MULTI"},
			{"MULTI", "+OK"}, {"EXEC", "[]"},
		},
		"nested": {
			{"MULTI", "+OK"}, {"MULTI", "-ERR MULTI calls can not be nested"}, {"SET b 2", "+QUEUED"},
			{"EXEC", "[+OK]"},
		},
		"discard": {
			{"MULTI", "+OK"}, {"SET c 1", "+QUEUED"}, {"DISCARD", "+OK"}, {"GET c", "nil"},
			{"EXEC", "-ERR EXEC without MULTI"},
		},
		"refused while queued": {
			{"MULTI", "+OK"}, {"SET d", "-ERR wrong number of arguments for 'set' command"}, {"SET d 4", "+QUEUED"},
			{"EXEC", "-EXECABORT Transaction discarded because of previous errors."}, {"GET d", "nil"},
			{"MULTI", "+OK"}, {"NOSUCH", "-ERR unknown command 'NOSUCH', with args beginning with: "},
			{"DISCARD", "+OK"}, {"EXEC", "-ERR EXEC without MULTI"},
			{"MULTI", "+OK"}, {"CLIENT NOSUCH", "-ERR unknown subcommand 'NOSUCH'. Try CLIENT HELP."},
			{"PING", "+QUEUED"},
			{"EXEC", "-EXECABORT Transaction discarded because of previous errors."}, {"PING", "+PONG"},
			{"MULTI", "+OK"},
			{"EXEC x", "-EXECABORT Transaction discarded because of: wrong number of arguments for 'exec' command"},
			{"EXEC", "-ERR EXEC without MULTI"},
			{"MULTI", "+OK"}, {"DISCARD x", "-ERR wrong number of arguments for 'discard' command"},
			{"EXEC", "-EXECABORT Transaction discarded because of previous errors."},
		},
		"refused while run": {
			{"MULTI", "+OK"}, {"SET e 1 FOO", "+QUEUED"}, {"EXPIRE e x", "+QUEUED"}, {"MSET e 1 f", "+QUEUED"},
			{"SET e 5", "+QUEUED"},
			{"EXEC", "[-ERR syntax error -ERR value is not an integer or out of range -ERR wrong number of arguments " +
				"for 'mset' command +OK]"}, {"GET e", `"5"`},
		},
		"connection commands": {
			{"MULTI", "+OK"}, {"PING", "+QUEUED"}, {"CLIENT SETNAME x", "+QUEUED"}, {"CLIENT GETNAME", "+QUEUED"},
			{"GET nosuch", "+QUEUED"},
			{"SELECT 0", "+QUEUED"}, {"EXEC", `[+PONG +OK "x" nil +OK]`},
			{"MULTI", "+OK"}, {"RESET", "+RESET"}, {"EXEC", "-ERR EXEC without MULTI"}, {"GET nosuch", "nil"},
			{"MULTI", "+OK"}, {"QUIT", "+OK"}, {"PING", "closed"},
		},
		"several keys": {
			{"MULTI", "+OK"}, {"MSET f 1 g 2", "+QUEUED"}, {"DEL f nosuch", "+QUEUED"}, {"MGET f g", "+QUEUED"},
			{"SET f 3", "+QUEUED"},
			{"EXISTS f f g", "+QUEUED"}, {"EXEC", `[+OK :1 [nil "2"] +OK :3]`},
		},
		"contexts": {
			{"MULTI", "+OK"}, {"SET h 1", "+QUEUED"}, {"SIBLINGS h", "+QUEUED"}, {`VDEL h ""`, "+QUEUED"},
			{"GET h", "+QUEUED"}, {"EXEC", `[+OK :1 :0 "1"]`},
		},
		"RESP3": {
			{"MULTI", "+OK"}, {"GET nosuch", "+QUEUED"}, {"HELLO 3", "+QUEUED"}, {"GET nosuch", "+QUEUED"},
			{"CONFIG GET maxclients", "+QUEUED"},
		},
	} {
		t.Run(name, func(t *testing.T) { cmdDial(t, address).dialogue(lines) })
	}
}

// A transaction may arrive in many pieces, so it must not point into the buffer that they were read into.
func TestATransactionInPieces(t *testing.T) {
	b := newCmdBackend()
	c := cmdConnect(t, b)
	c.ask("MULTI")
	var want []string
	for i := range 300 {
		c.ask(fmt.Sprintf("SET k%d v%d", i%7, i))
		c.ask(fmt.Sprintf("GET k%d", i%7))
		want = append(want, "+OK", fmt.Sprintf(`"v%d"`, i))
	}
	if len(b.seen) > 0 {
		t.Errorf("%d operations before EXEC", len(b.seen))
	}
	if got := c.ask("EXEC"); got != "["+strings.Join(want, " ")+"]" {
		t.Error(got)
	}
	if len(b.seen) != 7 {
		t.Errorf("%d operations for the commands on 7 keys", len(b.seen))
	}
}

// Commands on one key are one operation however many they are and whatever commands lie between them.
func TestATransactionsCommandsOnOneKeyAreOneOperation(t *testing.T) {
	b := newCmdBackend()
	c := cmdConnect(t, b)
	var all strings.Builder
	slots := map[ring.Slot]bool{ring.SlotOf([]byte("k")): true}
	const n = 3 * batchOps
	for i := range n {
		fmt.Fprintf(&all, "set k %d\nset other%d x\nget k\n", i, i)
		slots[ring.SlotOf(fmt.Appendf(nil, "other%d", i))] = true
	}
	go io.WriteString(c.conn, "multi\n"+all.String()+"exec\n")
	for range 1 + 3*n {
		c.read()
	}
	if got := c.read(); !strings.HasSuffix(got, fmt.Sprintf(`+OK +OK "%d"]`, n-1)) {
		t.Errorf("%.100s", got)
	}
	on := 0
	for _, op := range b.seen {
		if string(op.Key) == "k" {
			on++
		}
	}
	if on != 1 || len(b.seen) != len(slots) {
		t.Errorf("%d operations on the key, %d in all", on, len(b.seen))
	}
}

// A failure on one key fails all commands on that key, and no others. Clients resend a whole transaction when its first
// command replies NOREPLICAS or a similar error, so that reply is given only if none of the transaction is written.
func TestAKeyOfATransactionFails(t *testing.T) {
	b := newCmdBackend()
	b.fails["k"] = wire.Result{Status: wire.NoReplicas}
	const failed = "NOREPLICAS Not enough good replicas to write."
	const partly = "-ERR not applied, but other commands of the transaction may have been: " + failed
	cmdConnect(t, b).dialogue([]cmdCase{
		{"MULTI", "+OK"}, {"SET k 1", "+QUEUED"}, {"SET a 1", "+QUEUED"}, {"GET k", "+QUEUED"}, {"DEL k a", "+QUEUED"},
		{"EXEC", "[" + partly + " +OK " + partly + " " + partly + "]"}, {"GET a", "nil"},
		{"MULTI", "+OK"}, {"SET k 1", "+QUEUED"}, {"GET a", "+QUEUED"}, {"EXEC", "[-" + failed + " nil]"},
	})
}

// The memory that one connection queues is bounded, and released when the connection ends.
func TestATransactionIsBounded(t *testing.T) {
	s, address := cmdServe(t, newCmdBackend())
	s.Settings().QueryBuffer.Store(minQueryBuffer)
	c := cmdDial(t, address)
	c.ask("MULTI")
	set, refused := "SET k "+strings.Repeat("x", 2000), 0
	for range 600 {
		if got := c.ask(set); got != "+QUEUED" {
			refused++
		}
	}
	nothingHeld := func() bool { // a command's memory is released after its reply
		for limit := time.Now().Add(5 * time.Second); s.budgets.clients.used.Load() != 0 && time.Now().Before(limit); {
			runtime.Gosched()
		}
		return s.budgets.clients.used.Load() == 0
	}
	if refused != 1 || !nothingHeld() {
		t.Errorf("refused %d times; %d bytes are held for what will not run", refused, s.budgets.clients.used.Load())
	}
	c.dialogue([]cmdCase{{"EXEC", "-EXECABORT Transaction discarded because of previous errors."}, {"EXISTS k", ":0"}})
	for _, end := range []string{"EXEC", "DISCARD", "RESET"} {
		c.ask("MULTI")
		for range 50 {
			c.ask(set)
		}
		held := s.budgets.clients.used.Load()
		c.ask(end)
		if held < 100_000 || !nothingHeld() {
			t.Errorf("%s: %d bytes were held, and then %d", end, held, s.budgets.clients.used.Load())
		}
	}
}

func TestClientListShowsTransactions(t *testing.T) {
	c := cmdConnect(t, newCmdBackend())
	other := cmdDial(t, c.conn.RemoteAddr().String())
	c.ask("MULTI")
	c.ask("PING")
	if got := other.ask("CLIENT LIST"); !strings.Contains(got, "flags=x db=0 sub=0 psub=0 ssub=0 multi=1 ") ||
		!strings.Contains(got, "flags=N db=0 sub=0 psub=0 ssub=0 multi=-1 ") {
		t.Error(got)
	}
}

// A command on keys of several slots runs by itself, between those before and after it.
func TestAPartlyWrittenTransactionGetsNoRetryableError(t *testing.T) {
	b := newCmdBackend()
	b.fails["k"] = wire.Result{Status: wire.ClusterDown}
	const failed = "CLUSTERDOWN The cluster is down"
	const partly = "-ERR not applied, but other commands of the transaction may have been: " + failed
	cmdConnect(t, b).dialogue([]cmdCase{
		{"MULTI", "+OK"}, {"GET k", "+QUEUED"}, {"SUNION a b", "+QUEUED"}, {"INCR n", "+QUEUED"},
		{"EXEC", "[" + partly + " [] :1]"},
		{"MULTI", "+OK"}, {"RENAME k a", "+QUEUED"}, {"INCR n", "+QUEUED"}, {"EXEC", "[" + partly + " :2]"},
		{"MULTI", "+OK"}, {"SUNION k a", "+QUEUED"}, {"GET n", "+QUEUED"}, {"EXEC", "[-" + failed + ` "2"]`},
		{"RENAME k a", "-" + failed},
	})
}

// A message announces its transaction's writes, and must not be published twice when a client resends the transaction.
func TestATransactionThatIsRefusedPublishesNothing(t *testing.T) {
	b := newCmdBackend()
	b.fails["k"] = wire.Result{Status: wire.NoReplicas}
	const failed = "NOREPLICAS Not enough good replicas to write."
	const partly = "-ERR not applied, but other commands of the transaction may have been: " + failed
	cmdConnect(t, b).dialogue([]cmdCase{
		{"MULTI", "+OK"}, {"PUBLISH news k", "+QUEUED"}, {"SET k 1", "+QUEUED"},
		{"EXEC", "[-" + failed + " -" + failed + "]"},
		{"MULTI", "+OK"}, {"SET k 1", "+QUEUED"}, {"SET a 1", "+QUEUED"}, {"PUBLISH news a", "+QUEUED"},
		{"EXEC", "[" + partly + " +OK :0]"},
		{"MULTI", "+OK"}, {"PUBLISH news a", "+QUEUED"}, {"SUNION k b", "+QUEUED"}, {"EXEC", "[:0 " + partly + "]"},
	})
}
