package resp

import (
	"slices"
	"strings"
	"sync"

	"shoal/internal/acl"
	"shoal/internal/catalog"
)

// builtinTable is the table without rename-command: ACL rules always use the built-in names.
var builtinTable = sync.OnceValue(Commands)

// ACLCommands describes the command table to catalog.Users.
func ACLCommands() catalog.Commands {
	uncategorized := []string{"debug", "role", "command|getkeysandflags"}
	for _, c := range unsupportedCommands {
		uncategorized = append(uncategorized, c.name)
	}
	for name := range helpCategories {
		uncategorized = append(uncategorized, name+"|help")
	}
	return catalog.Commands{Current: currentCatalog(), Unmarked: unmarkedCatalog, Uncategorized: uncategorized}
}

var currentCatalog = sync.OnceValue(func() *acl.Catalog {
	return catalogOf(builtinTable(), func(c *Command) []string { return c.Categories })
})

// unmarkedCatalog has EVAL and FCALL in @write and their _RO forms in @read, as older releases did.
var unmarkedCatalog = sync.OnceValue(func() *acl.Catalog {
	return catalogOf(builtinTable(), func(c *Command) []string {
		switch {
		case c.Data == nil || c.Help.Group != groupScripting:
			return c.Categories
		case c.mayWrite():
			return append(slices.Clone(c.Categories), "write")
		}
		return append(slices.Clone(c.Categories), "read")
	})
})

// catalogOf lists the commands that ACL rules may name: those of the table and the unsupported ones.
func catalogOf(t *Table, categories func(*Command) []string) *acl.Catalog {
	var entries func(list []*Command) []acl.Entry
	entries = func(list []*Command) (out []acl.Entry) {
		for _, c := range list {
			e := acl.Entry{Name: c.Name, Categories: categories(c)}
			if !plainToRules(c) {
				e.Sub = entries(c.Subcommands)
			}
			out = append(out, e)
		}
		return out
	}
	list := entries(t.All())
	for _, c := range unsupportedCommands {
		container, sub, isSub := strings.Cut(c.name, "|")
		if !isSub {
			list = append(list, acl.Entry{Name: c.name, Categories: c.categories})
			continue
		}
		i := slices.IndexFunc(list, func(e acl.Entry) bool { return e.Name == container })
		list[i].Sub = append(list[i].Sub, acl.Entry{Name: sub, Categories: c.categories})
	}
	return acl.NewCatalog(aclOrder, list)
}

// plainToRules reports whether ACL rules treat a command as having no subcommands. In Redis that is so for DEBUG:
// +debug|object allows a first argument.
func plainToRules(c *Command) bool { return c.Name == "debug" }
