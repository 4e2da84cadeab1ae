package launch

import (
	"context"
	"errors"
	"net"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"testing"
	"time"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func wantError(t *testing.T, err error, texts ...string) {
	t.Helper()
	for _, text := range texts {
		if err == nil || !strings.Contains(err.Error(), text) {
			t.Errorf("got %v, want an error with %q", err, text)
		}
	}
}

// shell starts a script, and waits until it has printed a line.
func shell(t *testing.T, g *Group, script string) *Process {
	t.Helper()
	p := g.Add(g.nextName("sh"), "sh", "-c", script)
	must(t, p.Start())
	must(t, p.Await(t.Context(), "prints", func() error {
		if !strings.Contains(p.Output(), "\n") {
			return errors.New("no line")
		}
		return nil
	}))
	return p
}

func TestAPortStaysReservedUntilItsGroupIsClosed(t *testing.T) {
	g := ForTest(t)
	first, err := g.Ports(3)
	must(t, err)
	for port := first; port < first+3; port++ {
		if locks, err := reserve(port, 1); err == nil {
			release(locks)
			t.Errorf("port %d was reserved twice", port)
		}
	}
	lock := g.locks[0]
	g.Close()
	if err := lock.Close(); !errors.Is(err, net.ErrClosed) {
		t.Errorf("the lock was not released: %v", err)
	}
}

func TestAPortIsRefusedIfItOrItsPeerPortIsInUse(t *testing.T) {
	for _, offset := range []int{0, PeerOffset} {
		port := PortsForTest(t, 1)
		must(t, probe(port))
		listener, err := net.Listen("tcp", Address(port+offset))
		must(t, err)
		wantError(t, probe(port), "in use")
		must(t, listener.Close())
	}
}

func TestAWaitEndsWithTheProcessOrTheContext(t *testing.T) {
	g := ForTest(t)
	never := func() error { return errors.New("not yet") }
	exits := shell(t, g, "echo goodbye; exit 3")
	wantError(t, exits.Await(t.Context(), "is ready", never), "sh1 is ready", "exit status 3", "not yet", "goodbye")

	stays := shell(t, g, "echo busy; exec sleep 600")
	ctx, cancel := context.WithTimeout(t.Context(), 10*time.Millisecond)
	defer cancel()
	wantError(t, stays.Await(ctx, "is ready", never), "deadline exceeded", "not yet", "busy")

	must(t, stays.Check())
	wantError(t, g.Stop(), "sh1 has ended", "goodbye")
	if stays.Running() {
		t.Error("a process has outlived its group")
	}
}

func TestAProcessGetsItsDirectoryAndInput(t *testing.T) {
	g := ForTest(t)
	p := g.Add("cat", "cat", "-", "file")
	p.Dir, p.Stdin = g.Dir, "input "
	must(t, os.WriteFile(g.Dir+"/file", []byte("content"), 0o600))
	must(t, p.Start())
	<-p.Exited
	if got := p.Output(); got != "input content" {
		t.Errorf("the output is %q", got)
	}
}

func TestKillEndsTheChildrenOfAProcess(t *testing.T) {
	p := shell(t, ForTest(t), "sleep 600 & echo $!; wait")
	child, err := strconv.Atoi(strings.TrimSpace(p.Output()))
	must(t, err)
	p.Kill()
	must(t, Poll(t.Context(), func() error {
		command, _ := os.ReadFile("/proc/" + strconv.Itoa(child) + "/cmdline") // a zombie has none
		if len(command) > 0 {
			return errors.New("the child still runs")
		}
		return nil
	}))
}

func TestTerminateWantsStatusZeroInTime(t *testing.T) {
	g := ForTest(t)
	onSignal := func(action string) *Process {
		return shell(t, g, "trap '"+action+"' TERM; echo ready; while :; do sleep 0.01; done")
	}
	must(t, onSignal("exit 0").Terminate(Patience))
	wantError(t, onSignal("exit 4").Terminate(Patience), "exit status 4")
	deaf := onSignal("")
	wantError(t, deaf.Terminate(10*time.Millisecond), "still runs")
	if deaf.Running() {
		t.Error("the process was not killed")
	}
}

func TestShoal(t *testing.T) {
	program, err := Build(t.Context(), t.TempDir())
	must(t, err)
	t.Run("a restarted node rejoins its cluster", func(t *testing.T) {
		ctx := t.Context()
		nodes, err := ForTest(t).StartCluster(ctx, program, 3, "--appendfsync", "always", "--deadline", "30s")
		must(t, err)
		_, err = nodes[0].Ask(ctx, "SET", "k", "kept")
		must(t, err)
		must(t, nodes[0].Restart(ctx))
		must(t, AwaitSettled(ctx, nodes))
		must(t, nodes[0].AwaitReply(ctx, "kept", "GET", "k"))
	})
	t.Run("a founder that exits ends the wait for the others", func(t *testing.T) {
		g := ForTest(t)
		_, err := g.Node(program)
		must(t, err)
		_, err = g.Node(program, "--bogus")
		must(t, err)
		wantError(t, Bootstrap(t.Context(), g.Processes), "n2 has ended", "unknown flag")
	})
	t.Run("all nodes of dev take commands", func(t *testing.T) {
		dev, err := ForTest(t).StartDev(t.Context(), program, 2, false)
		must(t, err)
		_, err = Place{Addr: Address(dev.Port() + 1)}.Ask(t.Context(), "SET", "k", "v")
		must(t, err)
	})
}

func TestRedisIsUpWhenItAsksForAPassword(t *testing.T) {
	if _, err := exec.LookPath("redis-server"); err != nil && os.Getenv("CI") != "true" {
		t.Skip("redis-server is not installed")
	}
	p, err := ForTest(t).StartRedis(t.Context(), Place{}, "redis-server", "--requirepass", "secret")
	must(t, err)
	_, err = p.Ask(t.Context(), "PING")
	wantError(t, err, "NOAUTH")
}
