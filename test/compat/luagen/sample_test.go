package main

import (
	"net"
	"os"
	"os/exec"
	"strings"
	"testing"

	"shoal/test/compat/server"
)

func TestASampleOfProgramsGetsTheRepliesOfRedis(t *testing.T) {
	if _, err := exec.LookPath("redis-server"); err != nil && os.Getenv("CI") != "true" {
		t.Skip("redis-server is not installed")
	}
	var report strings.Builder
	err := run(t.Context(), options{programs: 300, shrink: 3, port: freePort(t)}, &report)
	if err != nil {
		t.Fatalf("%v\n%s", err, &report)
	}
}

// freePort returns a value for the flag -port at which no other process listens.
func freePort(t *testing.T) int {
	const first, last, peerOffset = 10400, 10498, 10000
	free := func(port int) bool {
		listener, err := net.Listen("tcp", server.Address(port))
		return err == nil && listener.Close() == nil
	}
	for port := first; port <= last; port += 2 {
		if free(port) && free(port+1) && free(port+1+peerOffset) {
			return port
		}
	}
	t.Fatalf("no free ports from %d to %d", first, last)
	return 0
}
