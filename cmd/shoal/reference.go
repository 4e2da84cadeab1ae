package main

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/cobra/doc"
	"github.com/spf13/pflag"
)

// referenceCommand writes what docs/reference holds, or the man pages that packages bring along.
func referenceCommand() *cobra.Command {
	c := checked(&cobra.Command{
		Use: "reference FOLDER", Short: "Write the reference of this command line", Hidden: true,
	}, 1, 1, "reference wants a directory")
	man := c.Flags().Bool("man", false, "write man pages")
	c.RunE = func(c *cobra.Command, args []string) error {
		if err := os.MkdirAll(args[0], 0o755); err != nil {
			return err
		}
		if *man {
			return doc.GenManTree(shoal(), &doc.GenManHeader{
				Title: "SHOAL", Section: "1", Source: "shoal", Manual: "shoal",
			}, args[0])
		}
		pages, err := reference()
		for name, text := range pages {
			if err == nil {
				err = os.WriteFile(filepath.Join(args[0], name), []byte(text), 0o644)
			}
		}
		return err
	}
	return c
}

const generated = "This page is written by `go run ./cmd/shoal reference docs/reference`.\n"

// reference is the pages by their file names.
func reference() (map[string]string, error) {
	var b bytes.Buffer
	b.WriteString("# Command line\n\n" + generated + "\n")
	if err := commandPages(&b, shoal()); err != nil {
		return nil, err
	}
	return map[string]string{"command-line.md": b.String(), "configuration.md": configuration()}, nil
}

func commandPages(b *bytes.Buffer, c *cobra.Command) error {
	c.DisableAutoGenTag = true
	link := func(page string) string { return "#" + strings.ReplaceAll(strings.TrimSuffix(page, ".md"), "_", "-") }
	if err := doc.GenMarkdownCustom(c, b, link); err != nil {
		return err
	}
	for _, sub := range c.Commands() {
		if !sub.IsAvailableCommand() || sub.IsAdditionalHelpTopicCommand() {
			continue
		}
		if err := commandPages(b, sub); err != nil {
			return err
		}
	}
	return nil
}

// configuration lists all settings of a node.
func configuration() string {
	s, b := newSettings(), &strings.Builder{}
	b.WriteString("# Settings of a node\n\n" + generated + `
Each can be given on the command line, in the environment, and in the file of ` + "`shoal serve FILE`" + `, which has the form of redis.conf:
` + "`--maxmemory-policy allkeys-lru`, `SHOAL_MAXMEMORY_POLICY=allkeys-lru`, and the line `maxmemory-policy allkeys-lru`" + `. The command line
counts before the environment, and that before the file. ` + "`CONFIG GET`" + ` shows them, except for secrets. See [Starting a node](../starting.md).

| name | default | |
|---|---|---|
`)
	var changeable, refused, ignored []string
	s.VisitAll(func(f *pflag.Flag) {
		switch f.Value.Type() {
		case kindRedis:
			changeable = append(changeable, fmt.Sprintf("| `%s` | %s |", f.Name, f.Value))
		case kindRefused:
			refused = append(refused, fmt.Sprintf("- `%s`: %s", f.Name, f.Usage))
		case kindIgnored:
			ignored = append(ignored, "`"+f.Name+"`")
		default:
			_, usage := pflag.UnquoteUsage(f)
			fmt.Fprintf(b, "| `%s` | %s | %s |\n", f.Name, shownDefault(f), usage)
		}
	})
	fmt.Fprintf(b, "\n## Redis's own, which CONFIG SET changes while the node runs\n\nWith Redis's meaning; "+
		"`maxmemory`, `maxmemory-policy` and "+
		"`requirepass` are more of them. `CONFIG REWRITE` writes what was changed into the file.\n\n| name | default "+
		"|\n|---|---|\n%s\n", strings.Join(changeable, "\n"))
	fmt.Fprintf(b, "\n## Refused, unless they are off\n\n%s\n", strings.Join(refused, "\n"))
	fmt.Fprintf(b, "\n## Without a meaning here\n\nThe node starts, and names them in one warning.\n\n%s\n",
		strings.Join(ignored, " "))
	return b.String()
}

// shownDefault is a flag's default, unless its text says it.
func shownDefault(f *pflag.Flag) string {
	switch {
	case strings.Contains(f.Usage, "(default") || f.DefValue == "[]":
		return ""
	case f.DefValue == "true":
		return "yes"
	case f.DefValue == "false":
		return "no"
	}
	return f.DefValue
}
