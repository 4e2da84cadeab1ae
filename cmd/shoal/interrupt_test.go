package main

import (
	"context"
	"io"
	"net"
	"strings"
	"testing"
)

// stalledInput interrupts the command that reads it, and delivers nothing until the test ends.
type stalledInput struct {
	t         *testing.T
	interrupt context.CancelFunc
}

func (in stalledInput) Read([]byte) (int, error) {
	in.interrupt()
	<-in.t.Context().Done()
	return 0, io.EOF
}

// stalledNode passes requests on to a node until one holds a word. It answers that one with an interrupt only.
func stalledNode(t *testing.T, node, word string, interrupt context.CancelFunc) (addr string) {
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = ln.Close() })
	relay := func(client net.Conn) {
		defer client.Close()
		server, err := net.Dial("tcp", node)
		if err != nil {
			return
		}
		defer server.Close()
		go func() { _, _ = io.Copy(client, server) }()
		for request := make([]byte, 4096); ; {
			n, err := client.Read(request)
			if err != nil {
				return
			}
			if strings.Contains(string(request[:n]), word) {
				interrupt()
				continue
			}
			_, _ = server.Write(request[:n])
		}
	}
	go func() {
		for c, err := ln.Accept(); err == nil; c, err = ln.Accept() {
			go relay(c)
		}
	}()
	return ln.Addr().String()
}

func TestAnInterruptEndsTheWaitForAReplyOrForInput(t *testing.T) {
	node := nodeWithConflict(t)
	for _, c := range []struct{ args, stallsAt string }{
		{"status", "RING"}, {"site status", "SITE"}, {"conflicts log", "CONFLICTS"},
		{"conflicts keep k 1 --value-file -", "KEEP"}, {"serve -", ""},
	} {
		t.Run(c.args, func(t *testing.T) {
			ctx, interrupt := context.WithCancel(t.Context())
			defer interrupt()
			t.Setenv("SHOAL_AT", stalledNode(t, node, c.stallsAt, interrupt))
			root := shoal()
			root.SetArgs(strings.Fields(c.args))
			root.SetIn(stalledInput{t, interrupt})
			root.SetOut(io.Discard)
			err := root.ExecuteContext(ctx)
			if isServe := c.stallsAt == ""; isServe && err != nil || !isServe && !isInterrupted(err) {
				t.Errorf("the command ends with %v", err)
			}
		})
	}
}

func isInterrupted(err error) bool { return err != nil && failureText(err) == "interrupted" }
