package tcp

import (
	"context"
	"errors"
	"net"
	"sync/atomic"
	"testing"
	"time"

	"shoal/internal/transport/loop"
	"shoal/ring"
	"shoal/test/bubble"
	"shoal/test/simnet"
)

const farExecutors = 4

// farPair connects two nodes as if they were in different sites.
func farPair(t *testing.T, network *simnet.Network, change func(*Config)) (a, b *testNode) {
	threaded := func(c *Config) { c.Loops = make([]*loop.Loop, farExecutors) }
	a, b = simNode(t, network, 1, threaded, change), simNode(t, network, 2, threaded, change)
	a.SetPeers([]Peer{{ID: b.id, Addr: b.addr, Far: true}})
	b.SetPeers([]Peer{{ID: a.id, Addr: a.addr, Far: true}})
	settle()
	return a, b
}

func TestAConnectionMayWaitBehindTheOthersOfItsPeer(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		network := simnet.New()
		a, b := farPair(t, network, func(*Config) {})
		defer a.Close()
		defer b.Close()
		downs := len(b.allCauses())
		network.SetBandwidth(func(string, string) int { return FragmentSize / 10 })
		a.Send(b.id, ring.SpanAt(1, farExecutors), unitOf(make([]byte, FragmentSize-1024)))
		time.Sleep(15 * time.Second)
		if causes := b.allCauses()[downs:]; len(causes) > 0 || len(b.received()) != 1 {
			t.Errorf("%d frames have arrived, and the peer went down with %v", len(b.received()), causes)
		}
		network.Cut(host(a.id), host(b.id))
		time.Sleep(farSilence*DefaultDownAfter + DefaultPingEvery)
		if !errors.Is(b.lastCause(), ErrSilent) {
			t.Errorf("after a cut, the last cause is %v", b.lastCause())
		}
	})
}

// lossyConn loses all that is written to it while lost is set.
type lossyConn struct {
	net.Conn
	lost atomic.Bool
}

func (c *lossyConn) Write(b []byte) (int, error) {
	if c.lost.Load() {
		return len(b), nil
	}
	return c.Conn.Write(b)
}

func TestOneBrokenConnectionIsNoticedWhileTheOthersAreBusy(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		var last atomic.Pointer[lossyConn]
		a, b := farPair(t, simnet.New(), func(c *Config) {
			dial := c.Dial
			c.Dial = func(ctx context.Context, addr string) (net.Conn, error) {
				conn, err := dial(ctx, addr)
				if err != nil {
					return nil, err
				}
				lossy := &lossyConn{Conn: conn}
				last.Store(lossy)
				return lossy, nil
			}
		})
		defer a.Close()
		defer b.Close()
		last.Load().lost.Store(true)
		for range (queuedSilence*farSilence*DefaultDownAfter + DefaultPingEvery) / (10 * time.Millisecond) {
			for i := range farExecutors {
				a.Send(b.id, ring.SpanAt(i, farExecutors), unitOf([]byte("frame")))
				b.Send(a.id, ring.SpanAt(i, farExecutors), unitOf([]byte("frame")))
			}
			time.Sleep(10 * time.Millisecond)
		}
		if !errors.Is(errors.Join(a.lastCause(), b.lastCause()), ErrSilent) {
			t.Errorf("the last causes are %v and %v", a.lastCause(), b.lastCause())
		}
	})
}
