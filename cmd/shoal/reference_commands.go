package main

import (
	"fmt"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// flagGroup is a set of flags that the reference lists once, however many commands take them.
type flagGroup struct {
	title string
	flags *pflag.FlagSet
	page  string // the page that lists them, if they have their own
}

func flagGroups() []flagGroup {
	var connection, s3, source cobra.Command
	addClientFlags(&connection)
	addStoreFlags(&s3, nil)
	new(redisFlags).add(source.Flags())
	return []flagGroup{
		{title: "Connection flags", flags: connection.Flags()},
		{title: "S3 flags", flags: s3.Flags()},
		{title: "Source flags", flags: source.Flags()},
		{title: "Settings of a node", flags: newSettings().FlagSet, page: "configuration.md"},
	}
}

func (g flagGroup) link() string {
	if g.page != "" {
		return fmt.Sprintf("[%s](%s)", g.title, g.page)
	}
	return headingLink(g.title)
}

// within reports whether a command has all of the group's flags, with the same meanings and defaults.
func (g flagGroup) within(c *cobra.Command) bool {
	all := true
	g.flags.VisitAll(func(f *pflag.Flag) {
		own := c.Flags().Lookup(f.Name)
		all = all && own != nil && own.Usage == f.Usage && own.DefValue == f.DefValue
	})
	return all
}

func headingLink(title string) string {
	return fmt.Sprintf("[%s](#%s)", title, strings.ToLower(strings.ReplaceAll(title, " ", "-")))
}

// commandsPage returns the page that describes all commands.
func commandsPage() string {
	b, root, groups := &strings.Builder{}, shoal(), flagGroups()
	fmt.Fprintf(b, "# Command line\n\n%s\n%s\n\nEvery command takes `--help`.\n", generated, root.Long)
	b.WriteString("\n| Command | Purpose |\n|---|---|\n")
	for _, c := range shownCommands(root) {
		fmt.Fprintf(b, "| %s | %s |\n", headingLink(c.CommandPath()), c.Short)
	}
	describeSubcommands(b, root, groups)
	for _, g := range groups {
		if g.page == "" {
			fmt.Fprintf(b, "\n## %s\n\n```\n%s```\n", g.title, g.flags.FlagUsages())
		}
	}
	return b.String()
}

func shownCommands(parent *cobra.Command) (shown []*cobra.Command) {
	for _, c := range parent.Commands() {
		if c.IsAvailableCommand() {
			shown = append(shown, c)
		}
	}
	return shown
}

func describeSubcommands(b *strings.Builder, parent *cobra.Command, groups []flagGroup) {
	for _, c := range shownCommands(parent) {
		description := c.Long
		if description == "" {
			description = c.Short + "."
		}
		fmt.Fprintf(b, "\n## %s\n\n```\n%s\n```\n\n%s\n", c.CommandPath(), c.UseLine(), description)
		if c.Example != "" {
			fmt.Fprintf(b, "\n```\n%s\n```\n", c.Example)
		}
		describeFlags(b, c, groups)
		describeSubcommands(b, c, groups)
	}
}

// describeFlags lists a command's own flags, and links to its groups.
func describeFlags(b *strings.Builder, c *cobra.Command, groups []flagGroup) {
	var links []string
	shared := pflag.NewFlagSet("shared", pflag.ContinueOnError)
	for _, g := range groups {
		if g.within(c) {
			links = append(links, g.link())
			shared.AddFlagSet(g.flags)
		}
	}
	own := pflag.NewFlagSet("own", pflag.ContinueOnError)
	c.Flags().VisitAll(func(f *pflag.Flag) {
		if shared.Lookup(f.Name) == nil {
			own.AddFlag(f)
		}
	})
	if own.HasAvailableFlags() {
		fmt.Fprintf(b, "\n```\n%s```\n", own.FlagUsages())
	}
	if len(links) > 0 {
		fmt.Fprintf(b, "\nShared flags: %s.\n", strings.Join(links, ", "))
	}
}
