package main

import (
	"net/http"
	"os"
	"os/signal"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"shoal/test/launch"
)

// unitRestarts reports whether the systemd unit restarts a process that exited in this way.
func unitRestarts(t *testing.T, status syscall.WaitStatus) bool {
	unit := readFile(t, "../../deploy/systemd/shoal.service")
	prevented := regexp.MustCompile(`(?m)^RestartPreventExitStatus=(.*)$`).FindStringSubmatch(unit)
	if prevented == nil || !strings.Contains(unit, "\nRestart=on-failure\n") {
		t.Fatal("the unit's restart policy has changed")
	}
	if status.Signaled() {
		clean := []syscall.Signal{syscall.SIGHUP, syscall.SIGINT, syscall.SIGTERM, syscall.SIGPIPE}
		return !slices.Contains(clean, status.Signal())
	}
	code := status.ExitStatus()
	return code != 0 && !slices.Contains(strings.Fields(prevented[1]), strconv.Itoa(code))
}

func TestAPanicIsRestartedAndAUsageErrorIsNot(t *testing.T) {
	dir := shortTempDir(t)
	p := startIn(t, dir, shoalServe(t, "--port", "0", "--unixsocket", "s"))
	p.connect(filepath.Join(dir, "s"))
	p.signal(syscall.SIGUSR2)
	if status := p.exit(); !unitRestarts(t, status) || !strings.Contains(p.Output(), "panic: the test asked") {
		t.Errorf("%v: %s", p.Cmd.ProcessState, p.Output())
	}
	starting := shoalServe(t, "--port", "0", "--unixsocket", "s")
	starting.Env = []string{"SHOAL_TEST_RUNS_MAIN=without a file system"}
	if p = startIn(t, dir, starting); !unitRestarts(t, p.exit()) || !strings.Contains(p.Output(), "panic: runtime") {
		t.Errorf("while starting: %v: %s", p.Cmd.ProcessState, p.Output())
	}
	for _, args := range []string{
		"--bogus", "--maxmemory-policy some", "--deadline 1ms", "--zone a/b", "--user a +no",
	} {
		p := startIn(t, dir, shoalServe(t, strings.Fields("--port 0 --unixsocket s "+args)...))
		if status := p.exit(); status.ExitStatus() != exitUsage || unitRestarts(t, status) {
			t.Errorf("%s: %v: %s", args, p.Cmd.ProcessState, p.Output())
		}
	}
}

func TestANodeSurvivesSIGHUPAndSIGPIPE(t *testing.T) {
	dir := shortTempDir(t)
	p := startIn(t, dir, shoalServe(t, "--port", "0", "--unixsocket", "s"))
	p.awaitReady(1)
	p.signal(syscall.SIGPIPE)
	p.signal(syscall.SIGHUP)
	p.await("has logged the signal", func() bool { return strings.Contains(p.Output(), "SIGHUP is ignored") })
	if reply := p.connect(filepath.Join(dir, "s"))("SET", "a", "1"); reply != "OK" {
		t.Error(reply)
	}
	p.signal(syscall.SIGTERM)
	if status := p.exit(); status != 0 || p.notifyCount("STOPPING=1") != 1 {
		t.Errorf("%v, %v: %s", p.Cmd.ProcessState, p.notified, p.Output())
	}
}

// Node c leaves. Then b is lost, a continues without it through RING FORCE, and b comes back.
func TestNodesThatAreNoLongerMembersAreNotRestartedForEver(t *testing.T) {
	dir, web := t.TempDir(), address(launch.PortsForTest(t, 1))
	first := launch.PortsForTest(t, 3)
	ports := map[string]int{"a": first, "b": first + 1, "c": first + 2}
	var join []string
	for _, port := range ports {
		join = append(join, address(port+peerPortOffset))
	}
	command := func(name string, more ...string) *launch.Process {
		return shoalServe(t, slices.Concat([]string{
			"--name", name, "--dir", name, "--listen", address(ports[name]), "--n", "2", "--expect", "3", "--join",
		}, join, more)...)
	}
	a, b, c := startIn(t, dir, command("a")), startIn(t, dir, command("b")), startIn(t, dir, command("c"))
	for _, p := range []*process{a, b, c} {
		p.awaitReady(1)
	}
	do := a.connect(address(ports["a"]))

	// inKubernetes checks that a node stays alive and unready until it is stopped.
	inKubernetes := func(name string) {
		cmd := command(name, "--http", web)
		cmd.Env = append(cmd.Env, "KUBERNETES_SERVICE_HOST=example")
		p := startIn(t, dir, cmd)
		p.await("idles", func() bool {
			return strings.Contains(p.Output(), "waits to be stopped") && httpStatus(web, "/healthz") == http.StatusOK
		})
		if httpStatus(web, "/readyz") != http.StatusServiceUnavailable || accepts("tcp", address(ports[name])) ||
			p.notifyCount("STOPPING=1") != 0 {
			t.Errorf("%s is ready, serves clients, or says that it stops: %s", name, p.Output())
		}
		p.signal(syscall.SIGTERM)
		if status := p.exit(); status != 0 {
			t.Errorf("%s: %v", name, p.Cmd.ProcessState)
		}
	}

	a.await("lets c leave", func() bool { return do("RING", "LEAVE", "c") == "OK" })
	for range 2 { // when it leaves, and after a reboot
		if status := c.exit(); status != 0 || c.notifyCount("READY=1") == 0 ||
			!strings.Contains(c.Output(), "has left") {
			t.Fatalf("%v, %v: %s", c.Cmd.ProcessState, c.notified, c.Output())
		}
		c = startIn(t, dir, command("c"))
	}
	c.exit()
	inKubernetes("c")

	b.Kill()
	a.await("gives up b", func() bool {
		said, _ := runAgainst(ringCommand(), address(ports["a"]), "force b")
		return strings.Contains(said, "nodes: a")
	})
	if _, err := runAgainst(ringCommand(), address(ports["a"]), "weight a 2"); err != nil {
		t.Errorf("the command after shoal ring force: %v", err)
	}
	a.awaitReady(2)
	if a.notifyCount("STOPPING=1") != 0 {
		t.Errorf("RING FORCE told systemd that the node stops: %v", a.notified)
	}
	b = startIn(t, dir, command("b"))
	if status := b.exit(); status.ExitStatus() != exitRemoved || unitRestarts(t, status) {
		t.Errorf("%v: %s", b.Cmd.ProcessState, b.Output())
	}
	inKubernetes("b")

	if err := os.RemoveAll(filepath.Join(dir, "c")); err != nil {
		t.Fatal(err)
	}
	startIn(t, dir, command("c")).awaitReady(1) // the remedy that the log names
}

func TestDevContinuesAfterNodeLeavesAndCleansUpOnSIGHUP(t *testing.T) {
	port, tmp := launch.PortsForTest(t, 2), t.TempDir()
	cmd := shoalProcess(t, "dev", "--nodes", "2", "--port", strconv.Itoa(port))
	cmd.Env = append(cmd.Env, "TMPDIR="+tmp)
	p := startIn(t, tmp, cmd)
	do := p.connect(address(port))
	p.await("lets n2 leave", func() bool { return do("RING", "LEAVE", "n2") == "OK" })
	p.await("has stopped n2", func() bool { return strings.Contains(p.Output(), "n2 stopped") })
	if reply := do("SET", "a", "1"); reply != "OK" {
		t.Error(reply)
	}
	if signal.Ignored(syscall.SIGHUP) {
		t.Skip("the test runs under nohup, which the process inherits")
	}
	p.signal(syscall.SIGHUP)
	status := p.exit()
	if left, _ := os.ReadDir(tmp); status != 0 || len(left) > 0 {
		t.Errorf("%v, left behind %v: %s", p.Cmd.ProcessState, left, p.Output())
	}
}

// httpStatus returns the status of a GET, or 0 if there is no response.
func httpStatus(addr, path string) int {
	client := http.Client{Transport: &http.Transport{DisableKeepAlives: true}, Timeout: processTimeout}
	r, err := client.Get("http://" + addr + path)
	if err != nil {
		return 0
	}
	defer r.Body.Close()
	return r.StatusCode
}
