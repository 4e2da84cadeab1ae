package main

import (
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/redis/go-redis/v9"
	"github.com/spf13/pflag"

	"shoal/internal/node"
	"shoal/test/launch"
	"shoal/test/manual"
)

func manualPages(t *testing.T) []manual.Page {
	pages, err := manual.Pages(os.DirFS("../.."))
	if err != nil {
		t.Fatal(err)
	}
	return pages
}

func invocations(t *testing.T, lines []manual.Line) []manual.Invocation {
	found, err := manual.Invocations(lines)
	if err != nil {
		t.Fatal(err)
	}
	return found
}

// checkSyntax reports an unknown subcommand or flag. It ignores values, for which the manual has placeholders.
func checkSyntax(args []string) error {
	root := shoal()
	root.InitDefaultVersionFlag()
	c, rest, err := root.Find(withCommand(root, args))
	if err != nil {
		return err
	}
	if c.Name() == "serve" {
		_, err := newSettings().parse(rest)
		return err
	}
	if err := c.Flags().ParseAll(rest, func(*pflag.Flag, string) error { return nil }); err != nil {
		return err
	}
	words := c.Flags().Args()
	if len(words) == 0 {
		return nil
	}
	if hasVerbs := strings.Contains(c.Use, " | "); hasVerbs && !slices.Contains(strings.Fields(c.Use), words[0]) {
		return fmt.Errorf("%s has no subcommand %s", c.Name(), words[0])
	}
	return c.ValidateArgs(words)
}

func TestManualNamesExistingCommandsAndFlags(t *testing.T) {
	count := 0
	for _, page := range manualPages(t) {
		lines := page.Spans
		for _, block := range page.Blocks {
			if block.Language == "sh" {
				lines = append(lines, block.Lines...)
			}
		}
		for _, call := range invocations(t, lines) {
			count++
			if err := checkSyntax(call.Args); err != nil {
				t.Errorf("%s: %v", call.Place, err)
			}
		}
	}
	if count < 100 {
		t.Errorf("only %d commands found", count)
	}
	for _, line := range []string{"rung", "ring leaf n2", "ring status --wet", "serve --stricter", "conflicts shew k"} {
		if checkSyntax(strings.Fields(line)) == nil {
			t.Errorf("shoal %s is accepted", line)
		}
	}
}

// TestManualCommandsRun runs the sh blocks that are marked "run", in order, against one cluster of shoal dev.
func TestManualCommandsRun(t *testing.T) {
	var calls []manual.Invocation
	for _, page := range manualPages(t) {
		for _, block := range page.Blocks {
			if block.Language == "sh" && slices.Contains(block.Setup, "run") {
				calls = append(calls, invocations(t, block.Lines)...)
			}
		}
	}
	if len(calls) < 10 {
		t.Fatalf("only %d commands are marked", len(calls))
	}
	flags := devFlags{nodes: 3, port: launch.PortsForTest(t, 3), dir: t.TempDir(), deadline: node.DefaultTimeout}
	cluster := newDevCluster(flags, nil, io.Discard, io.Discard)
	defer func() {
		if err := cluster.stop(); err != nil {
			t.Error(err)
		}
	}()
	if err := cluster.start(t.Context()); err != nil {
		t.Fatal(err)
	}
	t.Setenv("SHOAL_AT", address(flags.port))
	t.Chdir(t.TempDir())
	run := func(call manual.Invocation) {
		var out strings.Builder
		root := shoal()
		root.SetArgs(call.Args)
		root.SetOut(&out)
		root.SetErr(&out)
		if err := root.ExecuteContext(t.Context()); err != nil {
			t.Fatalf("%s: shoal %v: %v\n%s", call.Place, call.Args, err, &out)
		}
	}
	run(manual.Invocation{Place: "start", Args: strings.Fields("ring status --wait --timeout 90s")})
	client := redis.NewClient(&redis.Options{Addr: address(flags.port)})
	defer client.Close()
	if err := client.Set(t.Context(), "cart:7", "milk", 0).Err(); err != nil {
		t.Fatal(err)
	}
	for _, call := range calls {
		if slices.ContainsFunc(call.Args, leavesTheTest) {
			t.Fatalf("%s: a command that runs may name no other server, and only relative paths", call.Place)
		}
		run(call)
	}
}

// leavesTheTest reports whether an argument could lead outside the test's cluster and directory.
func leavesTheTest(arg string) bool {
	return strings.HasPrefix(arg, "--at") || strings.Contains(arg, "://") || strings.Contains(arg, "=/") ||
		!filepath.IsLocal(arg)
}
