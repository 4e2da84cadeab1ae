package released

import (
	"context"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"shoal/test/launch"
)

// names is a set of lines of the form "kind name ...".
type names map[string]bool

func (n names) add(words ...string) { n[strings.TrimSpace(strings.Join(words, " "))] = true }

// Record runs a program, with dir for its files, and returns the sorted names that it offers.
func Record(ctx context.Context, program, dir string) ([]string, error) {
	found := names{}
	if err := found.commandLine(ctx, program, dir); err != nil {
		return nil, err
	}
	g := &launch.Group{Dir: dir}
	defer g.Close()
	if err := startCluster(ctx, g, program); err != nil {
		return nil, err
	}
	m := connect(g.Processes[0])
	defer m.client.Close()
	if err := m.showOptionalNames(ctx, g.Processes[2]); err != nil {
		return nil, err
	}
	for _, read := range []func(context.Context, *member) error{
		found.settings, found.commands, found.info, found.metrics, found.status, found.routes,
	} {
		if err := read(ctx, m); err != nil {
			return nil, err
		}
	}
	return slices.Sorted(maps.Keys(found)), nil
}

var (
	// Release 0.1.0 lists its subcommands as "  shoal serve ...", later ones as "  serve   Run one node".
	subcommandLine = regexp.MustCompile(`(?m)^  (?:shoal ([a-z]+) [-\[]|([a-z]+)  +[A-Z])`)
	flagLine       = regexp.MustCompile(`(?m)^ +(?:-\w, )?(--[a-z0-9-]+)`)
	// The reference has a directive at the start of a table row or list item, or in a line of nothing but names.
	directiveItem = regexp.MustCompile("(?m)^[|-] `([a-z0-9_-]+)`")
	directiveList = regexp.MustCompile("(?m)^(?:`[a-z0-9_-]+` ?)+$")
)

// commandLine records subcommands and flags.
func (n names) commandLine(ctx context.Context, program, dir string) error {
	help, err := exec.CommandContext(ctx, program, "help").CombinedOutput()
	if err != nil {
		return fmt.Errorf("%s help: %w: %s", program, err, help)
	}
	n.flags("shoal", help)
	for _, m := range subcommandLine.FindAllStringSubmatch(string(help), -1) {
		name := m[1] + m[2]
		n.add("subcommand", name)
		text, _ := exec.CommandContext(ctx, program, name, "--help").CombinedOutput() // 0.1.0 may fail after the help
		n.flags(name, text)
	}
	// The help omits the flags for Redis's directives. The reference, which 0.1.0 lacks, has them.
	pages := filepath.Join(dir, "reference")
	if exec.CommandContext(ctx, program, "reference", pages).Run() != nil {
		return nil
	}
	n.add("subcommand", "reference")
	page, err := os.ReadFile(filepath.Join(pages, "configuration.md"))
	for _, m := range directiveItem.FindAllStringSubmatch(string(page), -1) {
		n.add("flag", "serve", "--"+m[1])
	}
	for _, line := range directiveList.FindAllString(string(page), -1) {
		for _, name := range strings.Fields(line) {
			n.add("flag", "serve", "--"+strings.Trim(name, "`"))
		}
	}
	return err
}

func (n names) flags(command string, help []byte) {
	for _, m := range flagLine.FindAllSubmatch(help, -1) {
		n.add("flag", command, string(m[1]))
	}
}
