package main

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/spf13/cobra"

	"shoal/internal/admin"
	"shoal/internal/transport/secure"
)

// scriptedNode answers each command with the raw reply that is listed for it, and refuses all others.
func scriptedNode(t *testing.T, replies map[string]string) (addr string) {
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	return serveScript(t, ln, replies)
}

func serveScript(t *testing.T, ln net.Listener, replies map[string]string) (addr string) {
	return serveReplies(t, ln, func(command string) string {
		return cmp.Or(replies[command], "-ERR unknown subcommand\r\n")
	})
}

func serveReplies(t *testing.T, ln net.Listener, reply func(command string) string) (addr string) {
	t.Cleanup(func() { _ = ln.Close() })
	serve := func(c net.Conn) {
		defer c.Close()
		for lines := bufio.NewScanner(c); lines.Scan(); {
			var count int
			_, _ = fmt.Sscanf(lines.Text(), "*%d", &count)
			var words []string
			for ; count > 0 && lines.Scan() && lines.Scan(); count-- {
				words = append(words, strings.ToUpper(lines.Text()))
			}
			fmt.Fprint(c, reply(strings.Join(words, " ")))
		}
	}
	go func() {
		for c, err := ln.Accept(); err == nil; c, err = ln.Accept() {
			go serve(c)
		}
	}()
	return ln.Addr().String()
}

func bulkReply(s string) string { return fmt.Sprintf("$%d\r\n%s\r\n", len(s), s) }

func runAgainst(c *cobra.Command, addr, args string) (string, error) {
	var out bytes.Buffer
	c.SetArgs(append(strings.Fields(args), "--at", addr))
	c.SetOut(&out)
	c.SetErr(new(bytes.Buffer))
	c.SilenceUsage = true
	err := c.Execute()
	return out.String(), err
}

func TestRingWaitAndJSON(t *testing.T) {
	t.Setenv("SHOAL_TIMEOUT", "300") // the idle timeout of shoal serve
	t.Setenv("SHOAL_NODES", "9")
	const status = `{"nodes":[{"address":"127.0.0.1:1"},{"address":"127.0.0.1:3"}]}` + "\n"
	addr := scriptedNode(t, map[string]string{
		"RING STATUS":      bulkReply("table\n"),
		"RING STATUS JSON": bulkReply(status),
		"RING PROGRESS":    bulkReply("settled:1\n"),
	})
	for args, want := range map[string]string{
		"status": "table\n", "status --json": status, "status --wait --nodes 2 --timeout 1m --json": status,
		"status --wait --nodes 2": "table\nsettled after ",
	} {
		if out, err := runAgainst(ringCommand(), addr, args); err != nil || !strings.HasPrefix(out, want) {
			t.Errorf("%s: %q, %v; want %q", args, out, err, want)
		}
	}
	out, err := runAgainst(ringCommand(), addr, "status --wait --nodes 3 --timeout 500ms")
	if err == nil || !strings.HasPrefix(err.Error(), "timed out after 500ms") || strings.Contains(out, "settled") {
		t.Errorf("waiting for a third node: %q, %v", out, err)
	}
	for _, args := range []string{"status --nodes 3", "status --timeout 1s", "leave n1 --json", "status --nodes -1"} {
		if _, err := runAgainst(ringCommand(), addr, args); !errors.As(err, new(usageError)) {
			t.Errorf("%s: %v, want a usage error", args, err)
		}
	}
}

func TestAStatusIsShownAgainAfterAWait(t *testing.T) {
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	var polls atomic.Int64
	addr := serveReplies(t, ln, func(command string) string {
		switch command {
		case "RING STATUS JSON":
			return bulkReply("{}")
		case "RING PROGRESS":
			return bulkReply(fmt.Sprintf("settled:%d\n", min(polls.Add(1)-1, 1)))
		case "RING STATUS", "SITE STATUS":
			return bulkReply(fmt.Sprintf("after %d polls", polls.Load()))
		case fmt.Sprint("IMPORT SETTLE ", admin.MaxSettleWait.Milliseconds()):
			return "+OK\r\n"
		}
		return "-ERR unknown subcommand\r\n"
	})
	for _, c := range []func() *cobra.Command{ringCommand, siteCommand} {
		polls.Store(0)
		out, err := runAgainst(c(), addr, "status --wait")
		if err != nil || !strings.HasPrefix(out, "after 0 polls\n") || !strings.HasSuffix(out, "after 2 polls\n") {
			t.Errorf("with a wait: %q, %v", out, err)
		}
		out, err = runAgainst(c(), addr, "status --wait")
		if err != nil || strings.Count(out, "polls") != 1 {
			t.Errorf("without a wait: %q, %v", out, err)
		}
	}
}

func TestRingPreferNone(t *testing.T) {
	addr := scriptedNode(t, map[string]string{
		"RING PREFER N1": bulkReply("one"), "RING PREFER NONE": bulkReply("none"),
		"RING PLAN PREFER NONE": bulkReply("plan"),
	})
	for args, want := range map[string]string{
		"prefer n1": "one\n", "prefer --none": "none\n", "plan prefer --none": "plan\n",
	} {
		if out, err := runAgainst(ringCommand(), addr, args); err != nil || out != want {
			t.Errorf("%s: %q, %v; want %q", args, out, err, want)
		}
	}
	for _, args := range []string{"prefer n1 --none", "leave --none"} {
		if _, err := runAgainst(ringCommand(), addr, args); !errors.As(err, new(usageError)) {
			t.Errorf("%s: %v, want a usage error", args, err)
		}
	}
}

func TestNewCommandsExplainAnOlderNode(t *testing.T) {
	addr := scriptedNode(t, map[string]string{
		"RING STATUS JSON": "-ERR wrong number of arguments for 'ring|status' command\r\n",
	})
	for args, c := range map[string]*cobra.Command{"status --json": ringCommand(), "set w 3": configCommand()} {
		if _, err := runAgainst(c, addr, args); err == nil || !strings.Contains(err.Error(), "older than 0.3.0") {
			t.Errorf("%s: %v", args, err)
		}
	}
}

func TestConfigGetNamesSilentNodes(t *testing.T) {
	addr := scriptedNode(t, map[string]string{
		"RING CONFIG GET W": "*4\r\n" + bulkReply("n1") + "*2\r\n" + bulkReply("w") + bulkReply("3") +
			bulkReply("n2") + bulkReply("not reachable"),
	})
	out, err := runAgainst(configCommand(), addr, "get w")
	if out != "setting  node  value\nw        n1    3\n" || fmt.Sprint(err) != "no values from n2 (not reachable)" {
		t.Errorf("%q, %v", out, err)
	}
	if _, err := runAgainst(configCommand(), addr, "set w"); !errors.As(err, new(usageError)) {
		t.Errorf("set without a value: %v", err)
	}
}

func TestRingWaitFindsTheMembersOfAnEarlierRelease(t *testing.T) {
	addr := scriptedNode(t, map[string]string{
		"CLUSTER NODES":    bulkReply("a 127.0.0.1:1@2 myself\nb 127.0.0.1:3@4 master\n"),
		"RING STATUS":      bulkReply("table\n"),
		"RING STATUS JSON": "-ERR wrong number of arguments for 'ring|status' command\r\n",
		"RING PROGRESS":    bulkReply("settled:1\n"),
	})
	if out, err := runAgainst(ringCommand(), addr, "status --wait --nodes 2"); !strings.Contains(out, "settled") {
		t.Errorf("it prints %q, and fails with %v", out, err)
	}
}

func TestRingWaitWithTLSTurnsToTheTLSPortOfAnotherNode(t *testing.T) {
	files, err := secure.Issue(t.TempDir(), "127.0.0.1")
	if err != nil {
		t.Fatal(err)
	}
	pair, err := tls.LoadX509KeyPair(files.Cert, files.Key)
	if err != nil {
		t.Fatal(err)
	}
	securedNode := func(replies map[string]string) (addr string) {
		ln, err := tls.Listen("tcp", "127.0.0.1:0", &tls.Config{Certificates: []tls.Certificate{pair}})
		if err != nil {
			t.Fatal(err)
		}
		return serveScript(t, ln, replies)
	}
	plain, other := scriptedNode(t, nil), securedNode(map[string]string{"RING PROGRESS": bulkReply("settled:1\n")})
	leaving := securedNode(map[string]string{
		"RING STATUS":      bulkReply("table\n"),
		"RING STATUS JSON": bulkReply(`{"nodes":[{"address":"` + plain + `"}]}`),
		"SNAPSHOT INFO":    bulkReply(`{"addresses":["` + other + `"]}`),
	})
	out, err := runAgainst(ringCommand(), leaving, "status --wait --tls --cacert "+files.CA)
	if err != nil || !strings.Contains(out, "settled") {
		t.Errorf("it prints %q, and fails with %v", out, err)
	}
}

func TestAWaitNamesTheCommandThatItNeeds(t *testing.T) {
	for progress, want := range map[string]string{
		"behind:1\ndatabases:1\ndatabases_without_majority:1": "shoal strong recover",
		"keys:5\nsilent:1\nsilent_leaving:1":                  "--switched-off",
		"silent_leaving:1\nring_without_majority:1":           "the ring cannot change",
		"leaving:1\ncancelled:4":                              "shoal ring commit",
	} {
		w := ringWaiter{silent: progressQuiet}
		if got := w.line(fieldsOf(progress), false); !strings.Contains(got, want) {
			t.Errorf("%q is shown as %q", progress, got)
		}
	}
}

func TestANodeThatHasJustLeftIsNotReportedAsSilent(t *testing.T) {
	if got := new(ringWaiter).line(fieldsOf("leaving:1\nsilent_leaving:1"), false); strings.Contains(got, "forget") {
		t.Error(got)
	}
}

func TestARiskyRingCommandPrintsTheWarningsOfItsPlan(t *testing.T) {
	for args, sent := range map[string]string{
		"replicas 1": "REPLICAS 1", "forget n3": "FORGET N3", "replace n3 n4": "REPLACE N3 N4",
		"forget n3 --switched-off": "FORGET N3 SWITCHED-OFF",
	} {
		addr := scriptedNode(t, map[string]string{
			"RING PLAN " + sent: bulkReply("table\nwarning: a risk\n"), "RING " + sent: "+OK\r\n",
		})
		if out, err := runAgainst(ringCommand(), addr, args); err != nil || out != "OK\nwarning: a risk\n" {
			t.Errorf("%s: %q, %v", args, out, err)
		}
	}
}

func TestConfigSetWarnsOfWeakQuorums(t *testing.T) {
	addr := scriptedNode(t, map[string]string{
		"RING CONFIG SET W 1": "+OK\r\n", "RING CONFIG SET TIMEOUT 1": "+OK\r\n",
		"RING STATUS JSON": bulkReply(`{"weak_quorums":["R=2, W=1"]}`),
	})
	for args, want := range map[string]string{"set w 1": "OK\nwarning: with R=2, W=1\n", "set timeout 1": "OK\n"} {
		if out, err := runAgainst(configCommand(), addr, args); err != nil || out != want {
			t.Errorf("%s: %q, %v; want %q", args, out, err, want)
		}
	}
}

func TestAnInterruptedWaitSaysSo(t *testing.T) {
	addr := scriptedNode(t, map[string]string{"RING PROGRESS": bulkReply("partitions:1\n")})
	c := ringCommand()
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	w := ringWaiter{out: io.Discard, ask: newRingRun(new(cobra.Command)).ask}
	w.ask.at = addr
	if err := w.settled(ctx); !strings.HasPrefix(fmt.Sprint(err), "interrupted before the ring had settled") {
		t.Errorf("the wait ends with %v", err)
	}
	c.SetContext(ctx)
	_, err := runAgainst(c, addr, "status --wait")
	if err == nil || !strings.Contains(failureText(err), "interrupted") {
		t.Errorf("the command ends with %v", err)
	}
}
