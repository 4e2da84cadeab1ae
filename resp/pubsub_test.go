package resp

import (
	"fmt"
	"net"
	"strings"
	"testing"
	"time"

	"shoal/internal/pubsub"
)

// listener is a client and a publisher on one server.
func pubsubClients(t *testing.T) (s *Server, listener, publisher *cmdClient) {
	t.Helper()
	s, address := cmdServe(t, newCmdBackend())
	return s, cmdDial(t, address), cmdDial(t, address)
}

func (c *cmdClient) expect(messages ...string) {
	c.t.Helper()
	c.conn.SetDeadline(time.Now().Add(5 * time.Second))
	for _, want := range messages {
		if got := c.read(); got != want {
			c.t.Errorf("got %s, want %s", got, want)
		}
	}
}

func TestSubscribers(t *testing.T) {
	_, a, b := pubsubClients(t)
	a.dialogue([]cmdCase{
		{"SUBSCRIBE news", `["subscribe" "news" :1]`},
		{"PSUBSCRIBE n*", `["psubscribe" "n*" :2]`},
		{"SSUBSCRIBE news", `["ssubscribe" "news" :1]`},
		{"SUBSCRIBE news", `["subscribe" "news" :2]`},
		{"PING", `["pong" ""]`},
		{"PING hello", `["pong" "hello"]`},
		{"GET k", "-ERR Can't execute 'get': only (P|S)SUBSCRIBE / (P|S)UNSUBSCRIBE / PING / QUIT / RESET are " +
			"allowed in this context"},
		{"CONFIG GET k", "-ERR Can't execute 'config|get': only (P|S)SUBSCRIBE / (P|S)UNSUBSCRIBE / PING / QUIT / " +
			"RESET are allowed in this context"},
	})
	b.dialogue([]cmdCase{
		{"PUBLISH news one", ":2"},
		{"PUBLISH nothing two", ":1"},
		{"PUBLISH other three", ":0"},
		{"SPUBLISH news four", ":1"},
		{"PUBSUB CHANNELS", `["news"]`},
		{"PUBSUB CHANNELS o*", `[]`},
		{"PUBSUB CHANNELS a b",
			"-ERR unknown subcommand or wrong number of arguments for 'CHANNELS'. Try PUBSUB HELP."},
		{"PUBSUB NUMSUB news other", `["news" :1 "other" :0]`},
		{"PUBSUB NUMPAT", ":1"},
		{"PUBSUB SHARDCHANNELS", `["news"]`},
		{"PUBSUB SHARDNUMSUB news", `["news" :1]`},
		{"CLIENT KILL TYPE master", ":0"},
	})
	if list := b.ask("CLIENT LIST TYPE pubsub"); !strings.Contains(list, " flags=P db=0 sub=1 psub=1 ssub=1 ") ||
		strings.Count(list, "id=") != 1 {
		t.Error(list)
	}
	a.expect(`["message" "news" "one"]`, `["pmessage" "n*" "news" "one"]`, `["pmessage" "n*" "nothing" "two"]`,
		`["smessage" "news" "four"]`)
	a.dialogue([]cmdCase{
		{"UNSUBSCRIBE news other", `["unsubscribe" "news" :1]`},
	})
	a.expect(`["unsubscribe" "other" :1]`)
	a.dialogue([]cmdCase{
		{"PUNSUBSCRIBE", `["punsubscribe" "n*" :0]`},
		{"PING", `["pong" ""]`},
		{"SUNSUBSCRIBE", `["sunsubscribe" "news" :0]`},
		{"SUNSUBSCRIBE", `["sunsubscribe" nil :0]`},
		{"PING", "+PONG"},
		{"SUBSCRIBE x", `["subscribe" "x" :1]`},
		{"RESET", "+RESET"},
		{"PING", "+PONG"},
	})
	b.dialogue([]cmdCase{{"PUBSUB CHANNELS", "[]"}, {"PUBLISH x y", ":0"}})
}

// In RESP3 a client can distinguish messages from replies, so a subscriber may send any command. A message follows the
// reply of the command that published it.
func TestSubscribersInRESP3(t *testing.T) {
	_, a, b := pubsubClients(t)
	a.ask("HELLO 3")
	if got := a.ask("SUBSCRIBE news"); got != `>["subscribe" "news" :1]` {
		t.Fatal(got)
	}
	a.dialogue([]cmdCase{{"PING", "+PONG"}, {"SET k v", "+OK"}, {"GET k", `"v"`}, {"PUBLISH news own", ":1"}})
	a.expect(`>["message" "news" "own"]`)
	a.dialogue([]cmdCase{{"MULTI", "+OK"}, {"PUBLISH news 1", "+QUEUED"}, {"UNSUBSCRIBE", "+QUEUED"}})
	if got := a.ask("EXEC"); got != `[:1 >["unsubscribe" "news" :0]]` {
		t.Error(got)
	}
	a.expect(`>["message" "news" "1"]`)
	b.dialogue([]cmdCase{{"PUBLISH news 2", ":0"}})
}

func TestSubscriptionsAreConfirmedWithRepliesOff(t *testing.T) {
	_, a, b := pubsubClients(t)
	a.conn.Write([]byte("CLIENT REPLY OFF\r\nPING\r\n"))
	a.dialogue([]cmdCase{{"SUBSCRIBE a", `["subscribe" "a" :1]`}})
	b.dialogue([]cmdCase{{"PUBLISH a b", ":1"}})
	a.expect(`["message" "a" "b"]`)
	a.dialogue([]cmdCase{{"UNSUBSCRIBE", `["unsubscribe" "a" :0]`}})
	a.conn.Write([]byte("CLIENT REPLY OFF\r\n"))
	a.dialogue([]cmdCase{{"CLIENT REPLY ON", "+OK"}})
}

// Messages of one publisher arrive in order, whatever their size, also while the client is busy with commands.
func TestMessagesArriveInOrder(t *testing.T) {
	_, a, b := pubsubClients(t)
	a.ask("HELLO 3")
	a.dialogue([]cmdCase{{"SUBSCRIBE n", `>["subscribe" "n" :1]`}})
	const n = 300
	go func() {
		for i := range n {
			fmt.Fprintf(b.conn, "PUBLISH n %d%s\r\n", i, strings.Repeat("x", i*i%20000))
		}
	}()
	next := 0
	for next < n {
		if next%10 == 0 {
			a.conn.Write([]byte("PING\r\n"))
		}
		switch got := a.read(); {
		case got == "+PONG":
		case strings.HasPrefix(got, fmt.Sprint(`>["message" "n" "`, next)):
			next++
		default:
			t.Fatalf("%.40s instead of message %d", got, next)
		}
	}
}

// A subscriber that does not read is disconnected at its limit, and no publisher waits for it.
func TestASubscriberThatDoesNotRead(t *testing.T) {
	s, a, b := pubsubClients(t)
	b.dialogue([]cmdCase{
		{`CONFIG SET client-output-buffer-limit "pubsub\x208mb\x200\x200"`, "+OK"},
		{"CONFIG GET client-output-buffer-limit",
			`["client-output-buffer-limit" "normal 0 0 0 slave 268435456 67108864 60 pubsub 8388608 0 0"]`},
		{`CONFIG SET client-output-buffer-limit "normal\x201\x200\x200"`,
			"-ERR CONFIG SET failed (possibly related to argument 'client-output-buffer-limit') - only the limit of " +
				"the pubsub class can be changed"},
	})
	a.conn.(*net.TCPConn).SetReadBuffer(4096)
	a.ask("SUBSCRIBE n")
	message := "PUBLISH n " + strings.Repeat("x", 1<<20)
	for i := 0; b.ask(message) == ":1"; i++ {
		if i > 200 {
			t.Fatal("the subscriber is never disconnected")
		}
	}
	if s.Stats().CutOff.Load() != 1 {
		t.Error("no client was disconnected")
	}
	if got := b.ask("PUBSUB NUMSUB n"); got != `["n" :0]` {
		t.Error(got)
	}
	if left := s.sockets.outboxBytes.Load(); left != 0 {
		t.Errorf("%d bytes are still counted", left)
	}
}

// All outboxes together are bounded, and the client with the largest is disconnected first.
func TestOutboxesShareMaxmemoryClients(t *testing.T) {
	s, address := cmdServe(t, newCmdBackend())
	s.Settings().ClientMemory.Store(6 << 20)
	slow, quick, b := cmdDial(t, address), cmdDial(t, address), cmdDial(t, address)
	slow.ask("SUBSCRIBE n")
	quick.ask("SUBSCRIBE n")
	message := "PUBLISH n " + strings.Repeat("x", 1<<20)
	for i := 0; i < 5 || s.Stats().CutOff.Load() == 0; i++ {
		b.ask(message)
		quick.conn.SetDeadline(time.Now().Add(5 * time.Second))
		if !strings.HasPrefix(quick.read(), `["message" "n"`) {
			t.Fatalf("the subscriber that reads has not received message %d", i)
		}
	}
	if n := s.Stats().CutOff.Load(); n != 1 {
		t.Errorf("%d were cut off", n)
	}
}

func TestOutboxSoftLimit(t *testing.T) {
	s := NewServer(Options{Backend: newCmdBackend(), Commands: Commands()})
	f, limit := &outbox{total: &s.sockets.outboxBytes}, &bufferLimit{hard: 100, soft: 10, time: 5 * time.Second}
	for _, x := range []struct {
		at   time.Duration
		full bool
	}{{1, false}, {2 * time.Second, false}, {5 * time.Second, false}, {5*time.Second + 2, true}} {
		if _, full := f.put(message{bytes: make([]byte, 11)}, limit, x.at); full != x.full {
			t.Errorf("after %v: %v", x.at, full)
		}
	}
	f.take()
	f.written()
	if _, full := f.put(message{bytes: make([]byte, 11)}, limit, 20*time.Second); full {
		t.Error("it was empty in between")
	}
	if _, full := f.put(message{bytes: make([]byte, 90)}, limit, 20*time.Second); !full {
		t.Error("beyond the hard limit")
	}
}

func TestPublishOutsideACommand(t *testing.T) {
	s, a, _ := pubsubClients(t)
	a.ask("SUBSCRIBE n")
	if n := s.Publish(pubsub.Message{Channel: []byte("n"), Body: []byte("by a script")}); n != 1 {
		t.Error(n)
	}
	a.expect(`["message" "n" "by a script"]`)
}
