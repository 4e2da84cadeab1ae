package resp

import (
	"bufio"
	"context"
	"net"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"shoal/test/resptest"
)

// cmdClient is a client of a real server on loopback. Replies are compared in a compact form: +simple, -error, :int,
// "bulk", txt"verbatim", nil, [array], ~[set], >[push], {key=value}.
type cmdClient struct {
	t    *testing.T
	conn net.Conn
	in   *bufio.Reader
}

// cmdServe serves the backend with the real table.
func cmdServe(t *testing.T, b *cmdBackend, changes ...func(*Options)) (s *Server, address string) {
	t.Helper()
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	opts := Options{Backend: b, Commands: Commands(), Now: func() time.Time { return cmdNow }, Settings: NewSettings()}
	opts.Settings.Copies.Store(2)
	inLoop(t, &opts)
	for _, change := range changes {
		change(&opts)
	}
	s = NewServer(opts)
	done := make(chan error, 1)
	go func() { done <- s.Serve(ln) }()
	t.Cleanup(func() {
		ctx, cancel := context.WithTimeout(context.Background(), 5*time.Second)
		defer cancel()
		if err := s.Close(ctx); err != nil {
			t.Error(err)
		}
		<-done
	})
	return s, ln.Addr().String()
}

// cmdConnect serves the backend and connects one client.
func cmdConnect(t *testing.T, b *cmdBackend) *cmdClient {
	t.Helper()
	_, address := cmdServe(t, b)
	return cmdDial(t, address)
}

func cmdDial(t *testing.T, address string) *cmdClient {
	t.Helper()
	conn, err := net.Dial("tcp", address)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { conn.Close() })
	return &cmdClient{t, conn, bufio.NewReader(conn)}
}

// ask sends a command line; a word in double quotes is a Go string.
func (c *cmdClient) ask(line string) string {
	c.t.Helper()
	words := strings.Fields(line)
	for i, word := range words {
		if strings.HasPrefix(word, `"`) {
			plain, err := strconv.Unquote(word)
			if err != nil {
				c.t.Fatalf("%s: %v", word, err)
			}
			words[i] = plain
		}
	}
	c.conn.SetDeadline(time.Now().Add(5 * time.Second))
	if _, err := c.conn.Write(resptest.Request(words...)); err != nil {
		return "closed"
	}
	return c.read()
}

// read returns the next reply or push message, or "closed" if none begins.
func (c *cmdClient) read() string {
	if _, err := c.in.Peek(1); err != nil {
		return "closed"
	}
	reply, err := resptest.Read(c.in)
	if err != nil {
		c.t.Fatal(err)
	}
	return compactReply(reply)
}

func compactReply(r resptest.Reply) string {
	if r.Null || r.Kind == '_' {
		return "nil"
	}
	items := make([]string, len(r.Items))
	for i, item := range r.Items {
		items[i] = compactReply(item)
	}
	switch r.Kind {
	case '$':
		return strconv.Quote(r.Text)
	case '=':
		return r.Text[:3] + strconv.Quote(r.Text[4:])
	case '*':
		return "[" + strings.Join(items, " ") + "]"
	case '~', '>':
		return string(r.Kind) + "[" + strings.Join(items, " ") + "]"
	case '%':
		var pairs []string
		for pair := range slices.Chunk(items, 2) {
			pairs = append(pairs, pair[0]+"="+pair[1])
		}
		return "{" + strings.Join(pairs, " ") + "}"
	}
	return string(r.Kind) + r.Text
}

// cmdCase is a line and its reply.
type cmdCase struct{ ask, want string }

// dialogue sends the lines in order over one connection.
func (c *cmdClient) dialogue(cases []cmdCase) {
	c.t.Helper()
	for _, x := range cases {
		if got := c.ask(x.ask); got != x.want {
			c.t.Errorf("%s\n got %s\nwant %s", x.ask, got, x.want)
		}
	}
}
