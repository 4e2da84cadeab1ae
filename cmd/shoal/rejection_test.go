package main

import (
	"bufio"
	"io"
	"net"
	"strings"
	"testing"
)

// rejectingNode sends an error to each client, and closes the connection.
func rejectingNode(t *testing.T, reply string) (addr string) {
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = ln.Close() })
	go func() {
		for c, err := ln.Accept(); err == nil; c, err = ln.Accept() {
			_, _ = bufio.NewReader(c).ReadString('\n') // unread input would reset the connection
			_, _ = io.WriteString(c, reply)
			_ = c.Close()
		}
	}()
	return ln.Addr().String()
}

func TestASubcommandSaysWhyTheNodeHasRejectedIt(t *testing.T) {
	for reply, want := range map[string]string{
		"-DENIED Redis is running in protected mode\r\n": "protected mode",
		"-ERR max number of clients reached\r\n":         "maxclients",
	} {
		addr := rejectingNode(t, reply)
		for _, args := range []string{"status", "ping", "site status --requirepass secret", "backup " + t.TempDir()} {
			if _, err := runAgainst(shoal(), addr, args); err == nil || !strings.Contains(err.Error(), want) {
				t.Errorf("%s: got %v, want %q", args, err, want)
			}
		}
	}
}
