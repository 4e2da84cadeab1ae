package main

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"time"
)

// dumpTime is how long a node may take to print its goroutines and exit.
const dumpTime = 5 * time.Second

// keepEvidence records what the nodes are doing while a request has no reply, because a hang rarely repeats. It writes
// each node's clients and INFO to NAME.state, and then ends the nodes with their goroutines' stacks in their logs.
func (c *cluster) keepEvidence() {
	nodes := c.running()
	for _, n := range nodes {
		_ = os.WriteFile(filepath.Join(c.dir, n.Name+".state"), []byte(n.state()), 0o644) // the trial fails anyway
	}
	for _, n := range nodes {
		_ = n.Signal(syscall.SIGQUIT) // it may have exited
	}
	for _, n := range nodes {
		select {
		case <-n.Exited:
		case <-time.After(dumpTime):
		}
	}
}

// state returns the node's description of itself, as far as it answers.
func (n *node) state() string {
	var text strings.Builder
	for _, command := range [][]string{{"client", "list"}, {"info", "everything"}} {
		reply, err := n.ask(0, command...)
		if err != nil {
			fmt.Fprintln(&text, err)
			break
		}
		fmt.Fprintln(&text, reply.Text)
	}
	return text.String()
}
