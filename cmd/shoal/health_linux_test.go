package main

import (
	"crypto/rand"
	"strconv"
	"strings"
	"testing"

	"shoal/test/launch"
)

// pingHealth runs shoal ping with a health socket and a client port, and returns its exit status and output.
func pingHealth(t *testing.T, name string, port int, more ...string) (int, string) {
	t.Helper()
	args := append([]string{"ping", "--health-socket", name, "--at", address(port)}, more...)
	p := startIn(t, t.TempDir(), shoalProcess(t, args...))
	status := p.exit().ExitStatus()
	return status, p.Output()
}

func TestHealthSocketNeedsNoAddressOrPassword(t *testing.T) {
	name := rand.Text()
	closed := launch.PortsForTest(t, 1)
	args := []string{"--port", "0", "--unixsocket", "s", "--requirepass", "secret", "--health-socket", name}
	first := startIn(t, shortTempDir(t), shoalServe(t, args...))
	first.awaitReady(1)
	if status, out := pingHealth(t, name, closed); status != 0 || !strings.Contains(out, "PONG") {
		t.Errorf("status %d: %s", status, out)
	}
	first.await("can write", func() bool {
		status, _ := pingHealth(t, name, closed, "--serving")
		return status == 0
	})

	second := startIn(t, shortTempDir(t), shoalServe(t, args...))
	second.awaitReady(1)
	if !strings.Contains(second.Output(), "cannot open the health socket") {
		t.Errorf("a node whose health socket is taken does not say so: %s", second.Output())
	}

	first.Kill()
	if status, out := pingHealth(t, name, closed); status != exitFailed {
		t.Errorf("after the node has ended: status %d: %s", status, out)
	}
}

func TestHealthSocketFailsWhileTheNodeWaitsForItsCluster(t *testing.T) {
	name := rand.Text()
	port := launch.PortsForTest(t, 2)
	p := startIn(t, t.TempDir(), shoalServe(t, "--bind", "127.0.0.1", "--port", strconv.Itoa(port),
		"--join", address(port+1+peerPortOffset), "--expect", "2", "--health-socket", name))
	p.await("waits", func() bool { return p.notifyCount("STATUS=waiting for the other nodes") > 0 })
	for _, flags := range [][]string{nil, {"--serving"}} {
		status, out := pingHealth(t, name, port+1, flags...)
		if status != exitFailed || !strings.Contains(out, "waiting") {
			t.Errorf("%q: status %d: %s", flags, status, out)
		}
	}
}

func TestPingConnectsAsAClientWithoutAHealthSocket(t *testing.T) {
	port := launch.PortsForTest(t, 1)
	startIn(t, t.TempDir(), shoalServe(t, "--bind", "127.0.0.1", "--port", strconv.Itoa(port))).awaitReady(1)
	if status, out := pingHealth(t, rand.Text(), port); status != 0 || !strings.Contains(out, "PONG") {
		t.Errorf("status %d: %s", status, out)
	}
}
