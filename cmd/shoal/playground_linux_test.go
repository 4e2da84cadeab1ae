package main

import (
	"fmt"
	"io"
	"net"
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"shoal/internal/node"
	"shoal/test/launch"
)

func TestPlaygroundMakesAConflictWithThreeNodes(t *testing.T) {
	port := launch.PortsForTest(t, 3)
	flags := devFlags{nodes: 3, port: port, dir: t.TempDir(), deadline: node.DefaultTimeout}
	p := &playground{cluster: newDevCluster(flags, nil, io.Discard, io.Discard)}
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	defer func() { check(p.cluster.stop()) }()
	check(p.cluster.start(t.Context()))
	wantState := func(want string) {
		t.Helper()
		if st := p.State(); fmt.Sprint(st.Cuts, st.Sides, st.QuorumLowered) != want {
			t.Errorf("%+v, want %s", st, want)
		}
	}
	await := func(node int, want string, args ...any) {
		t.Helper()
		c := redis.NewClient(&redis.Options{Addr: address(port + node)})
		defer c.Close()
		var got string
		awaitCondition(t.Context(), time.Minute, func() bool {
			got = fmt.Sprint(c.Do(t.Context(), args...).Val())
			return got == want
		})
		if got != want {
			t.Fatalf("%v: %s, want %s", args, got, want)
		}
	}

	check(p.SetLink("n3", "n1", true))
	wantState("[[n1 n3]] [[n1 n2 n3]] false")
	check(p.Split(t.Context()))
	wantState("[[n1 n2] [n1 n3]] [[n1] [n2 n3]] true")
	await(0, "OK", "SET", "cart", "milk")
	await(1, "OK", "SET", "cart", "eggs")
	check(p.HealAll())
	wantState("[] [[n1 n2 n3]] false")
	await(0, "map[w:2]", "CONFIG", "GET", "w")
	await(0, "2", "SIBLINGS", "cart")

	check(p.Stop("n1"))
	check(p.Stop("n2"))
	if n, err := p.Find(""); err != nil || n.Name != "n3" {
		t.Errorf("the console runs on %q: %v", n.Name, err)
	}
	if _, err := p.Find("n1"); err == nil || p.Stop("n3") == nil || p.Start("n4") == nil {
		t.Error("a stopped node was found, the last one stopped, or an unknown one started")
	}
	check(p.Start("n1"))
	await(0, "2", "SIBLINGS", "cart")
}

func TestDevConsoleAvoidsAPortThatIsTaken(t *testing.T) {
	taken, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer taken.Close()
	var out strings.Builder
	defer serveDevConsole(taken.Addr().String(), &playground{}, nil, &out)()
	addr, ok := strings.CutPrefix(strings.Trim(out.String(), "/\n"), "Console: http://")
	if !ok || addr == taken.Addr().String() || !accepts("tcp", addr) {
		t.Error(out.String())
	}
}
