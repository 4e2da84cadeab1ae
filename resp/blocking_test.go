package resp

import (
	"io"
	"strings"
	"testing"
	"time"

	"shoal/internal/pubsub"
	"shoal/internal/types"
	"shoal/internal/wire"
	"shoal/resp/proto"
)

// watchedWait is a backend that reports when its one blocked client begins and ends its wait.
type watchedWait struct {
	Backend
	noTurns
	began, left chan struct{}
}

func (b *watchedWait) Wait(types.Wait, []wire.Op, func() bool) Waiting { close(b.began); return b }
func (b *watchedWait) Leave() bool                                     { close(b.left); return false }

// Otherwise the next element would be popped for the disconnected client, and be lost.
func TestDisconnectEndsBlockingCommandOfAnySize(t *testing.T) {
	for _, keys := range []int{1, proto.PipelineArgs} {
		b := &watchedWait{began: make(chan struct{}), left: make(chan struct{})}
		_, address := cmdServe(t, newCmdBackend(), func(o *Options) {
			b.Backend, o.Backend = o.Backend, b
		})
		c := cmdDial(t, address)
		io.WriteString(c.conn, "BLPOP"+strings.Repeat(" k", keys)+" 0\n")
		<-b.began
		c.conn.Close()
		select {
		case <-b.left:
		case <-time.After(5 * time.Second):
			t.Errorf("it still waits for %d keys", keys)
		}
	}
}

// oneTurn is a backend whose blocked client gets the turns of a channel.
type oneTurn struct {
	Backend
	noTurns
	turns chan wire.Turn
}

func (b *oneTurn) Wait(types.Wait, []wire.Op, func() bool) Waiting { return b }
func (b *oneTurn) Turns() <-chan wire.Turn                         { return b.turns }

func TestABlockedClientGetsItsPushes(t *testing.T) {
	for _, command := range []string{"BLPOP list 0", "WAITAOF 1 0 0", "CLIENT PAUSE 60000\nPING"} {
		s, a, b := pubsubClients(t)
		for _, command := range []string{"HELLO 3", "SUBSCRIBE news", "CLIENT TRACKING ON", "SET k v", "GET k"} {
			a.ask(command)
		}
		io.WriteString(a.conn, command+"\n")
		if strings.HasPrefix(command, "CLIENT PAUSE") {
			a.expect("+OK")
		}
		awaitBlocked(t, s, 1)
		s.Deliver(pubsub.Message{Channel: []byte("news"), Body: []byte("one")})
		a.expect(`>["message" "news" "one"]`)
		s.Changed(written(0, "k"))
		a.expect(`>["invalidate" ["k"]]`)
		b.ask("CLIENT UNPAUSE")
	}
}

// The write that ends the wait uses up the key's invalidation before the client has the reply.
func TestTheReplyOfABlockedReadIsInvalidated(t *testing.T) {
	b := &oneTurn{turns: make(chan wire.Turn)}
	s, address := cmdServe(t, newCmdBackend(), func(o *Options) {
		b.Backend, o.Backend = o.Backend, b
	})
	c := cmdDial(t, address)
	c.ask("HELLO 3")
	c.ask("CLIENT TRACKING ON")
	io.WriteString(c.conn, "XREAD BLOCK 0 STREAMS k 0\n")
	awaitBlocked(t, s, 1)
	s.Changed(written(0, "k"))
	c.expect(`>["invalidate" ["k"]]`)
	b.turns <- wire.Turn{Result: wire.Result{Form: types.Bulk, Value: []byte("entry")}}
	c.expect(`"entry"`, `>["invalidate" ["k"]]`)
}
