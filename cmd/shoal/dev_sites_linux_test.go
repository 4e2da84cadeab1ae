package main

import (
	"errors"
	"io"
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"shoal/internal/node"
	"shoal/test/launch"
)

func TestDevRunsSitesAtADistance(t *testing.T) {
	const delay = 80 * time.Millisecond
	port := launch.PortsForTest(t, 6)
	flags := devFlags{
		nodes: 3, sites: []string{"us", "eu"}, delay: delay, port: port, dir: t.TempDir(),
		deadline: node.DefaultTimeout,
	}
	c := newDevCluster(flags, nil, io.Discard, io.Discard)
	defer func() {
		if err := c.stop(); err != nil {
			t.Error(err)
		}
	}()
	if err := c.start(t.Context()); err != nil {
		t.Fatal(err)
	}
	away := redis.NewClient(&redis.Options{Addr: address(port + 3), MaxRetries: -1})
	defer away.Close()
	await := func(want string) (took time.Duration) {
		t.Helper()
		var got string
		awaitCondition(t.Context(), time.Minute, func() bool {
			began := time.Now()
			got = away.Do(t.Context(), "SET", began.UnixNano(), 1, "NX").String()
			took = time.Since(began)
			return strings.Contains(got, want)
		})
		if !strings.Contains(got, want) {
			t.Fatalf("%s, want %s", got, want)
		}
		return took
	}
	if took := await("OK"); took < delay {
		t.Errorf("a command at home takes %v", took)
	}
	var said strings.Builder
	c.network.readCommands(strings.NewReader("cut\n"), &said, nil)
	if want := "cut: network partition separates us from eu\n"; said.String() != want {
		t.Errorf("%q, want %q", &said, want)
	}
	await("runs in the home site us")
	if err := away.Set(t.Context(), "local", 1, 0).Err(); err != nil {
		t.Error(err)
	}
	c.network.heal()
	await("OK")
}

func TestDevRefusesBadSites(t *testing.T) {
	for want, f := range map[string]devFlags{
		"--delay needs --sites": {delay: time.Second},
		"want 2 to":             {sites: []string{"eu"}},
		"twice":                 {sites: []string{"eu", "eu"}},
		"needs a name":          {sites: []string{"eu", ""}},
		"want 0s to":            {sites: []string{"eu", "us"}, delay: -1},
	} {
		f.nodes, f.port = 3, 6379
		if err := f.check(); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%+v: %v, want %s", f, err, want)
		}
	}
}

func TestDevWarnsOfADirectoryThatHoldsAnotherCluster(t *testing.T) {
	port, dir := launch.PortsForTest(t, 2), t.TempDir()
	for _, run := range []struct {
		sites []string
		warns bool
	}{{nil, false}, {[]string{"eu", "us"}, true}} {
		flags := devFlags{nodes: 1, sites: run.sites, port: port, dir: dir, deadline: node.DefaultTimeout}
		c := newDevCluster(flags, nil, io.Discard, io.Discard)
		if err := errors.Join(c.start(t.Context()), c.stop()); err != nil {
			t.Fatal(err)
		}
		var said strings.Builder
		flags.describeShape(&said, c.started)
		if strings.Contains(said.String(), "Warning") != run.warns || strings.Contains(said.String(), "is eu") {
			t.Errorf("with the sites %q: %q", run.sites, &said)
		}
	}
}
