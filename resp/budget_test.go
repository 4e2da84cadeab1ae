package resp

import (
	"bufio"
	"fmt"
	"io"
	"net"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"shoal/internal/wire"
	"shoal/test/bubble"
)

func setRequest(key string, size int) string {
	return fmt.Sprintf("*3\r\n$3\r\nset\r\n$%d\r\n%s\r\n$%d\r\n%s\r\n", len(key), key, size, strings.Repeat("v", size))
}

// One client holds most of the memory while the backend runs its command. Another that needs as much waits, and is
// served when the first is done, or refused if that takes too long. A client that needs little memory is not affected.
func TestClientsShareABudget(t *testing.T) {
	for _, c := range []struct {
		name string
		busy time.Duration
		want string
		took time.Duration
	}{
		{"there in time", 5 * time.Second, "+OK", 5 * time.Second},
		{"too late", time.Minute, "-ERR Protocol error: maxmemory-clients reached", 10 * time.Second},
	} {
		t.Run(c.name, func(t *testing.T) {
			bubble.Test(t, func(t *testing.T) {
				b, set := newNoteBackend(), NewSettings()
				set.ClientMemory.Store(600 << 10)
				b.onExec = func(ops []wire.Op) {
					if string(ops[0].Key) == "first" {
						time.Sleep(c.busy) // virtual
					}
				}
				ln := newPipeListener()
				s := startServer(t, Options{Backend: b, Settings: set, IsLoopback: func(net.Addr) bool { return true }},
					ln)
				first, _ := ln.connect(t)
				second, _ := ln.connect(t)
				small, _ := ln.connect(t)
				go io.Copy(io.Discard, first)
				io.WriteString(first, setRequest("first", 400<<10))
				synctest.Wait()
				begin := time.Now()
				io.WriteString(small, "set a 1\nget a\n")
				in := bufio.NewReader(small)
				for _, want := range []string{"+OK", "$1", "1"} {
					if line, err := in.ReadString('\n'); strings.TrimSpace(line) != want {
						t.Errorf("small: %q, %v", line, err)
					}
				}
				if took := time.Since(begin); took > 0 {
					t.Errorf("small was held up for %v", took)
				}
				go io.WriteString(second, setRequest("second", 400<<10))
				line, err := bufio.NewReader(second).ReadString('\n')
				if strings.TrimSpace(line) != c.want || time.Since(begin) != c.took {
					t.Errorf("second: %q, %v after %v; want %q after %v", line, err, time.Since(begin), c.want, c.took)
				}
				first.Close()
				second.Close()
				small.Close()
				for s.ConnCount() > 0 {
					time.Sleep(time.Second) // virtual
				}
				if used := s.budgets.clients.used.Load(); used != 0 {
					t.Errorf("%d bytes counted after all clients have disconnected", used)
				}
			})
		})
	}
}

// Many unauthenticated connections send incomplete requests and wait. They exhaust a small budget of their own, so a
// client that has the password can still log in and use the whole budget of the clients.
func TestUnauthenticatedClientsHaveTheirOwnBudget(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		set := NewSettings()
		set.ClientMemory.Store(600 << 10)
		set.SetPassword("secret")
		ln := newPipeListener()
		s := startServer(t, Options{Settings: set, IsLoopback: func(net.Addr) bool { return true }}, ln)
		half := "*10\r\n" + strings.Repeat("$16384\r\n"+strings.Repeat("x", 16384)+"\r\n", 9)
		var unauthenticated []net.Conn
		var refused atomic.Int64
		for range 2 * noAuthBudget / len(half) {
			conn, _ := ln.connect(t)
			unauthenticated = append(unauthenticated, conn)
			go io.WriteString(conn, half)
			go func() {
				reply, _ := io.ReadAll(conn)
				if want := "-ERR Protocol error: " + errNoAuthMemory + "\r\n"; string(reply) == want {
					refused.Add(1)
				} else if len(reply) > 0 {
					t.Errorf("an unauthenticated client got %q", reply)
				}
			}()
		}
		synctest.Wait()
		if n := int(refused.Load()); n == 0 || n == len(unauthenticated) {
			t.Errorf("%d of %d unauthenticated clients were refused", n, len(unauthenticated))
		}
		if used := s.budgets.noAuth.used.Load(); used > noAuthBudget {
			t.Errorf("unauthenticated clients hold %d bytes", used)
		}
		begin := time.Now()
		client, _ := ln.connect(t)
		go io.WriteString(client, "auth secret\r\n"+setRequest("a", 400<<10))
		in := bufio.NewReader(client)
		for range 2 {
			if line, err := in.ReadString('\n'); line != "+OK\r\n" || time.Since(begin) > 0 {
				t.Errorf("the client with the password: %q, %v after %v", line, err, time.Since(begin))
			}
		}
		for _, conn := range append(unauthenticated, client) {
			conn.Close()
		}
		for s.ConnCount() > 0 {
			time.Sleep(time.Second) // virtual
		}
		if used := s.budgets.used(); used != 0 {
			t.Errorf("%d bytes counted after all clients have disconnected", used)
		}
	})
}

func TestWatchedKeysCountAsMemoryOfTheirClient(t *testing.T) {
	s, address := cmdServe(t, newCmdBackend())
	c, long := cmdDial(t, address), strings.Repeat("k", 2000)
	for i := range 100 {
		c.ask("WATCH " + long[i:])
	}
	held := s.budgets.clients.used.Load()
	c.dialogue([]cmdCase{{"UNWATCH", "+OK"}, {"PING", "+PONG"}})
	if left := s.budgets.clients.used.Load(); held < 190_000 || left != 0 {
		t.Errorf("%d bytes were held, and then %d", held, left)
	}
	s.budgets.clients.limit.Store(1)
	for i := range 100 {
		if c.ask("WATCH "+long[i:]) == "-"+errClientMemory {
			return
		}
	}
	t.Error("none is refused")
}

func TestSubscriptionsCountAsMemoryOfTheirClient(t *testing.T) {
	long := strings.Repeat("n", 2000)
	for _, kind := range []struct {
		subscribe, end string
		replies        int // to end
	}{
		{"SUBSCRIBE ", "UNSUBSCRIBE", 100}, {"PSUBSCRIBE ", "RESET", 1},
		{"CLIENT TRACKING ON BCAST PREFIX ", "CLIENT TRACKING OFF", 1},
	} {
		s, address := cmdServe(t, newCmdBackend())
		c := cmdDial(t, address)
		subscribe := func(i int) string { return c.ask(fmt.Sprint(kind.subscribe, i, long)) }
		for i := range 100 {
			subscribe(i)
		}
		held := s.budgets.clients.used.Load()
		c.ask(kind.end)
		for range kind.replies - 1 {
			c.read()
		}
		c.ask("PING")
		if left := s.budgets.clients.used.Load(); held < 190_000 || left != 0 {
			t.Errorf("%s: %d bytes were held, and then %d", kind.subscribe, held, left)
		}
		s.budgets.clients.limit.Store(1)
		refused := false
		for i := 0; i < 100 && !refused; i++ {
			refused = subscribe(i) == "-"+errClientMemory
		}
		if !refused {
			t.Errorf("%s: none is refused", kind.subscribe)
		}
	}
}

func TestCrossSlotCopiesCountAgainstClientMemory(t *testing.T) {
	b := newCmdBackend()
	s, address := cmdServe(t, b)
	c, keys := cmdDial(t, address), ""
	for i := range 1000 {
		c.ask(fmt.Sprintf("SADD k%d %s", i, strings.Repeat("m", 3000)))
		keys += fmt.Sprintf(" k%d", i)
	}
	s.budgets.clients.limit.Store(1 << 20)
	before := len(b.seen)
	c.dialogue([]cmdCase{{"SUNIONSTORE all" + keys, "-" + errClientMemory}, {"SUNIONSTORE all k1 k2", ":1"}})
	// A command's memory is released after its reply, and so is the buffer of its request.
	left := s.budgets.clients.used.Load()
	for try := 0; try < 1000 && left != 0; try++ {
		c.ask("PING")
		left = s.budgets.clients.used.Load()
	}
	if read := len(b.seen) - before; read > 800 || left != 0 {
		t.Errorf("%d keys were read, and %d bytes are still held", read, left)
	}
}
