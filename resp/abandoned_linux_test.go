package resp

import (
	"io"
	"net"
	"os"
	"runtime"
	"sync/atomic"
	"testing"
	"time"

	"shoal/internal/transport/loop"
	"shoal/internal/types"
	"shoal/internal/wire"
)

func TestAPausedNodeDropsTheRequestsOfClientsThatHaveLeft(t *testing.T) {
	var pause atomic.Bool
	paused, resume := make(chan struct{}), make(chan struct{})
	held := make(chan struct{})
	hold := &Command{Name: "hold", Arity: 1, Run: func(_ *Server, _ *Conn, _ [][]byte, w *Writer) {
		close(held)
		<-resume
		w.Simple("OK")
	}}
	s, address := cmdServe(t, scripted(), func(o *Options) {
		o.Commands = NewTable(append(Commands().All(), hold))
		b := &loopedBackend{Backend: o.Backend}
		b.loop = loop.New(func() time.Duration {
			if pause.Swap(false) {
				close(paused)
				<-resume
			}
			return b.endRound()
		})
		t.Cleanup(b.loop.Close)
		o.Loops, o.Backend = []*loop.Loop{b.loop}, b
	})
	send := func(c *cmdClient, request string, leaves bool) {
		t.Helper()
		if _, err := io.WriteString(c.conn, request+"\r\n"); err != nil {
			t.Fatal(err)
		}
		if leaves {
			_ = c.conn.(*net.TCPConn).CloseWrite()
		}
	}
	idle, patient, recent, busy := cmdDial(t, address), cmdDial(t, address), cmdDial(t, address), cmdDial(t, address)
	for _, c := range []*cmdClient{idle, patient, recent, busy} {
		c.ask("PING")
	}

	send(busy, "HOLD\r\nINCRBY n 10000", true)
	<-held
	pause.Store(true)
	s.opts.Loops[0].Kick()
	<-paused
	unaccepted := cmdDial(t, address)
	send(idle, "INCRBY n 1", true)
	send(unaccepted, "INCRBY n 10", true)
	send(patient, "INCRBY n 100", false)
	_ = patient.conn.SetReadDeadline(time.Now().Add(abandonedAfter + abandonedAfter/10))
	if _, err := patient.in.Peek(1); !os.IsTimeout(err) {
		t.Errorf("a read during the pause ends with %v", err)
	}
	_ = patient.conn.SetReadDeadline(time.Time{})
	send(recent, "INCRBY n 1000", true)
	close(resume)

	for c, answered := range map[*cmdClient]bool{idle: false, unaccepted: false, patient: true, recent: true} {
		_ = c.conn.SetReadDeadline(time.Now().Add(time.Minute))
		if reply, _ := c.in.ReadString('\n'); (reply != "") != answered {
			t.Errorf("got %q, want a reply: %t", reply, answered)
		}
	}
	if replies, _ := io.ReadAll(busy.in); string(replies) != "+OK\r\n" {
		t.Errorf("the pipeline that was running gets %q", replies)
	}
	patient.wantPrefixes([]cmdCase{{"GET n", `"1100"`}})
	if n := s.stats.Abandoned.Load(); n != 3 {
		t.Errorf("%d connections are counted, want 3", n)
	}
}

// turnGate is a backend that hands out the check which precedes each turn of a blocked client.
type turnGate struct {
	Backend
	noTurns
	checks chan func() bool
}

func (b *turnGate) Wait(_ types.Wait, _ []wire.Op, interrupted func() bool) Waiting {
	b.checks <- interrupted
	return b
}

func TestAPausedNodeGivesNoTurnToABlockedClientThatHasLeft(t *testing.T) {
	var pause atomic.Bool
	paused, resume := make(chan struct{}), make(chan struct{})
	defer close(resume)
	gate := &turnGate{checks: make(chan func() bool, 1)}
	s, address := cmdServe(t, newCmdBackend(), func(o *Options) {
		gate.Backend = o.Backend
		b := &loopedBackend{Backend: gate}
		b.loop = loop.New(func() time.Duration {
			if pause.Swap(false) {
				close(paused)
				<-resume
			}
			return b.endRound()
		})
		t.Cleanup(b.loop.Close)
		o.Loops, o.Backend = []*loop.Loop{b.loop}, b
	})
	c := cmdDial(t, address)
	if _, err := io.WriteString(c.conn, "BLPOP jobs 0\r\n"); err != nil {
		t.Fatal(err)
	}
	interrupted := <-gate.checks
	pause.Store(true)
	s.opts.Loops[0].Kick()
	<-paused
	if interrupted() {
		t.Fatal("a client that is connected gets no turn")
	}
	_ = c.conn.Close()
	for began := time.Now(); !interrupted(); runtime.Gosched() {
		if time.Since(began) > 30*time.Second {
			t.Fatal("a client that has disconnected still gets turns")
		}
	}
}
