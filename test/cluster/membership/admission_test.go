package membership

import (
	"bufio"
	"context"
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"shoal/internal/node"
	. "shoal/test/cluster"
)

func outsider(m *Machine, changes ...func(*redis.Options)) *redis.Client {
	return m.Client(append(changes, func(o *redis.Options) { o.Dialer = m.W.Dialer(Outside) })...)
}

func TestOnlyLocalClientsAreServedWithoutPassword(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1 := w.Machine("n1").Up()
		Want(t, n1.Client(), "PONG", "PING")
		conn, err := w.Net.Host(Outside).Dial(t.Context(), ClientAddr("n1"))
		if err != nil {
			t.Fatal(err)
		}
		defer func() { _ = conn.Close() }()
		line, err := bufio.NewReader(conn).ReadString('\n')
		if !strings.HasPrefix(line, "-DENIED Redis is running in protected mode") {
			t.Errorf("an outsider is told %q, %v", line, err)
		}
	})
}

func TestClientsWithPasswordAreServed(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1 := w.Machine("n1", func(o *node.Options) { o.Password = "secret" }).Up()
		WantError(t, n1.Client(), "NOAUTH ", "GET", "k")
		wrong := outsider(n1, func(o *redis.Options) { o.Password = "guess" })
		WantError(t, wrong, "WRONGPASS ", "GET", "k")
		right := outsider(n1, func(o *redis.Options) { o.Password = "secret" })
		Want(t, right, "OK", "SET", "k", "v")
		named := outsider(n1, func(o *redis.Options) { o.Username, o.Password, o.Protocol = "default", "secret", 2 })
		Want(t, named, "v", "GET", "k")
	})
}

// Without a secret, members cannot be authenticated, so a node on another host is refused as a peer.
func TestOnlyLocalPeersAreAcceptedWithoutSecret(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		open := func(o *node.Options) { o.Secret = nil }
		n1 := w.Machine("n1", open).Up()
		n2 := w.Machine("n2", open, Joining("n1")).Up()
		w.Together(5*time.Second, n1, n2)
		far := w.Machine("n3", open, Joining("n1"))
		far.IP = "192.168.0.3"
		far.Opts.Listen, far.Opts.Peer = "192.168.0.3:6379", "192.168.0.3:16379"
		neverJoins(far)
	})
}

// Clients get the file descriptors that storage and peers leave over, and the limit is logged.
func TestClientLimitReservesFileDescriptors(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1 := w.Machine("n1", OneThread)
		n1.Files = 256
		n1.Up()
		c := n1.Client()
		Want(t, c, "map[maxclients:128]", "CONFIG", "GET", "maxclients")
		WantError(t, c, "ERR CONFIG SET failed (possibly related to argument 'maxclients') - The operating system is "+
			"not able to handle the specified number of clients, try with 128", "CONFIG", "SET", "maxclients", "129")
		Want(t, c, "OK", "CONFIG", "SET", "maxclients", "100")
		const told = "Current maximum open files is 256. maxclients has been reduced to 128 to compensate for " +
			"low ulimit."
		if !strings.Contains(w.Logs.String(), told) {
			t.Error("the log does not tell of it")
		}
		n2 := w.Machine("n2", Joining("n1"))
		n2.Files = 100
		if err := n2.Start(); err == nil ||
			!strings.Contains(err.Error(), "your current 'ulimit -n' of 100 is not enough") {
			t.Errorf("with too few files for itself a node starts with %v", err)
		}
	})
}

func TestShutdownAnswersCommandsInFlight(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1, n2, n3 := w.Three()
		c := n3.Client()
		var wg sync.WaitGroup
		acked := make([]string, 20)
		for worker := range acked {
			wg.Go(func() {
				for i := 0; ; i++ {
					value := fmt.Sprint(i)
					if err := c.Set(Background, fmt.Sprint("k", worker), value, 0).Err(); err != nil {
						if strings.HasPrefix(err.Error(), "UNCERTAIN") {
							t.Errorf("a write was left open: %v", err)
						}
						return
					}
					acked[worker] = value
					time.Sleep(Slowdown * 2 * time.Millisecond)
				}
			})
		}
		time.Sleep(2 * time.Second)
		began := time.Now()
		n3.Stop()
		if took := time.Since(began); took > 3*time.Second {
			t.Errorf("stopping took %v", took)
		}
		wg.Wait()
		for worker, value := range acked {
			for _, other := range Clients(n1, n2) {
				if got := Do(t, other, "GET", fmt.Sprint("k", worker)); got != value {
					if n := toInt(got); n != toInt(value)+1 { // the last one's answer may have been cut off
						t.Errorf("k%d is %v, acknowledged was %s", worker, got, value)
					}
				}
			}
		}
	})
}

func toInt(v any) (n int) {
	_, _ = fmt.Sscan(fmt.Sprint(v), &n)
	return n
}

func TestConnectedClientDoesNotDelayShutdown(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1 := w.Machine("n1").Up()
		c := n1.Client()
		Do(t, c, "SET", "k", "v") // its connection stays open
		ctx, cancel := context.WithTimeout(Background, 8*time.Second)
		defer cancel()
		began := time.Now()
		if err := n1.Life.Node.Close(ctx); err != nil || time.Since(began) > 3*time.Second {
			t.Errorf("stopping took %v and answered %v", time.Since(began), err)
		}
		n1.Life = nil
		n1.Up()
		Want(t, n1.Client(), "v", "GET", "k")
	})
}

func TestANodeMayBeStoppedTwice(t *testing.T) {
	InBubble(t, func(t *testing.T, w *World) {
		n1 := w.Machine("n1").Up()
		_ = n1.Life.Node.Close(Background)
		if err := n1.Life.Node.Close(Background); err != nil {
			t.Errorf("the second time: %v", err)
		}
		n1.Life = nil
	})
}
