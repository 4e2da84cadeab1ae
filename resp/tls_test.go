package resp

import (
	"bufio"
	"crypto/tls"
	"net"
	"strings"
	"testing"

	"shoal/internal/transport/secure"
)

// cmdServeTLS opens a TLS port beside a server's plain one.
func cmdServeTLS(t *testing.T, s *Server) (address string) {
	t.Helper()
	files, err := secure.Issue(t.TempDir(), "127.0.0.1")
	if err != nil {
		t.Fatal(err)
	}
	certs, err := secure.Open(files, secure.Clients{}, nil)
	if err != nil {
		t.Fatal(err)
	}
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	go s.Serve(certs.Listen(ln, s.FreeClientSlots))
	return ln.Addr().String()
}

func cmdDialTLS(t *testing.T, address string) *cmdClient {
	t.Helper()
	c := cmdDial(t, address)
	c.conn = tls.Client(c.conn, &tls.Config{InsecureSkipVerify: true})
	c.in = bufio.NewReader(c.conn)
	return c
}

// Node 1 takes clients with TLS and without, node 2 only those without, node 3 only those with.
func TestTopologyListsThePortsThatAClientCanUse(t *testing.T) {
	b := newCmdBackend()
	b.ring = threeNodes(t)
	b.ring.Members[0].TLS, b.ring.Members[2].TLS = 6380, 6379
	s, address := cmdServe(t, b)
	plain, tls := cmdDial(t, address), cmdDialTLS(t, cmdServeTLS(t, s))
	for _, x := range []struct {
		c          *cmdClient
		ask, wants string
	}{
		{plain, "CLUSTER SLOTS", `[[:0 :8191 ["10.0.0.1" :6379 "one" []] ["10.0.0.2" :6379 "two" []]] ` +
			`[:8192 :12287 ["10.0.0.2" :6379 "two" []]] [:12288 :16383 ["10.0.0.1" :6379 "one" []]]]`},
		{tls, "CLUSTER SLOTS", `[[:0 :8191 ["10.0.0.1" :6380 "one" []]] ` +
			`[:8192 :12287 ["10.0.0.3" :6379 "three" []]] [:12288 :16383 ["10.0.0.3" :6379 "three" []] ["10.0.0.1" ` +
			`:6380 "one" []]]]`},
		{plain, "CLUSTER NODES", `"one 10.0.0.1:6379@16380 myself,master - 0 0 3 connected 0-8191 12288-16383\n` +
			`two 10.0.0.2:6379@16380 master - 0 0 3 connected 8192-12287\nthree 10.0.0.3:0@16380 master,noaddr - 0 0 ` +
			`3 connected\n"`},
		{tls, "CLUSTER NODES", `"one 10.0.0.1:6380@16380 myself,master - 0 0 3 connected 0-8191\n` +
			`two 10.0.0.2:0@16380 master,noaddr - 0 0 3 connected\nthree 10.0.0.3:6379@16380 master - 0 0 3 ` +
			`connected 8192-16383\n"`},
	} {
		if got := named(x.c.ask(x.ask)); got != x.wants {
			t.Errorf("%s\n got %s\nwant %s", x.ask, got, x.wants)
		}
	}
	for _, c := range []*cmdClient{plain, tls} {
		got := named(c.ask("CLUSTER SHARDS"))
		for _, want := range []string{
			`"one" "port" :6379 "tls-port" :6380 "ip"`, `"two" "port" :6379 "ip"`, `"three" "tls-port" :6379 "ip"`,
		} {
			if !strings.Contains(got, want) {
				t.Errorf("CLUSTER SHARDS lacks %s: %s", want, got)
			}
		}
	}
}

// If no owner of a slot has a port for a client, the client's own node serves the slot: any node answers any command.
func TestANodeServesSlotsWhoseOwnersHaveNoPortForTheClient(t *testing.T) {
	b := newCmdBackend()
	b.ring = threeNodes(t)
	b.ring.Members[0].TLS = 6380
	s, _ := cmdServe(t, b)
	const one = `["10.0.0.1" :6380 "one" []]`
	if got := named(cmdDialTLS(t, cmdServeTLS(t, s)).ask("CLUSTER SLOTS")); got != "[[:0 :16383 "+one+"]]" {
		t.Errorf("got %s", got)
	}
}

// A TLS connection behaves like any other in pipelines, large values, errors and limits.
func TestTLSClients(t *testing.T) {
	s, _ := cmdServe(t, newCmdBackend())
	address := cmdServeTLS(t, s)
	c := cmdDialTLS(t, address)
	large := strings.Repeat("x", 3<<20)
	c.dialogue([]cmdCase{
		{"SET k " + large, "+OK"},
		{"GET k", `"` + large + `"`},
		{"GET", "-ERR wrong number of arguments for 'get' command"},
	})
	c.conn.Write([]byte(strings.Repeat("PING\r\n", 50_000)))
	for range 50_000 {
		if got := c.read(); got != "+PONG" {
			t.Fatalf("got %s", got)
		}
	}
	s.Settings().MaxClients.Store(1)
	if got := cmdDialTLS(t, address).read(); got != "-ERR max number of clients reached" {
		t.Errorf("the client beyond the limit got %s", got)
	}
	if got := c.ask("QUIT") + c.read(); got != "+OKclosed" {
		t.Errorf("QUIT: %s", got)
	}
}
