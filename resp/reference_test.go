package resp

import (
	"flag"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"testing"

	"shoal/internal/types"
)

var update = flag.Bool("update", false, "write docs/reference/commands.md")

// redisCommand is a line of testdata/redis-7.4: a Redis server's description of one command.
type redisCommand struct {
	name                     string
	arity, first, last, step int
	group, since             string
}

func redisCommands(t *testing.T) (list []redisCommand) {
	text, err := os.ReadFile("testdata/redis-7.4")
	if err != nil {
		t.Fatal(err)
	}
	for line := range strings.Lines(string(text)) {
		var c redisCommand
		if _, err := fmt.Sscan(line, &c.name, &c.arity, &c.first, &c.last, &c.step, &c.group, &c.since); err != nil {
			t.Fatalf("%q: %v", line, err)
		}
		list = append(list, c)
	}
	return list
}

// ours are the commands of the table by their full names.
func ours() map[string]*Command {
	out := map[string]*Command{}
	for _, c := range Commands().All() {
		out[c.FullName()] = c
		for _, sub := range c.Subcommands {
			out[sub.FullName()] = sub
		}
	}
	return out
}

// Cluster clients find a command's keys by these numbers.
func TestKeyPositionsMatchRedis(t *testing.T) {
	have := ours()
	for _, r := range redisCommands(t) {
		c := have[r.name]
		if c == nil || len(c.Subcommands) > 0 {
			continue
		}
		if c.FirstKey != r.first || c.LastKey != r.last || c.KeyStep != r.step {
			t.Errorf("%s: keys at %d %d %d, in Redis at %d %d %d",
				r.name, c.FirstKey, c.LastKey, c.KeyStep, r.first, r.last, r.step)
		}
		if c.Arity != r.arity {
			t.Errorf("%s: arity %d, in Redis %d", r.name, c.Arity, r.arity)
		}
	}
}

const (
	referencePath = "../docs/reference/commands.md"
	notesPath     = "../docs/reference/notes.txt"
)

// notes are lines "name: text" that say how a command differs from Redis.
type notes map[string]string

func readNotes(t *testing.T) notes {
	text, err := os.ReadFile(notesPath)
	if err != nil {
		t.Fatal(err)
	}
	out := notes{}
	for line := range strings.Lines(string(text)) {
		if line = strings.TrimSpace(line); line == "" || line[0] == '#' {
			continue
		}
		name, note, ok := strings.Cut(line, ": ")
		if !ok {
			t.Fatalf("notes.txt: %q has no colon", line)
		}
		out[name] = note
	}
	return out
}

// referencePage writes the page: every command of Redis 7.4, and the others that shoal has.
func referencePage(t *testing.T) string {
	have, notes, listed := ours(), readNotes(t), map[string]bool{}
	groups, works, total := map[string][]string{}, 0, 0
	for _, r := range redisCommands(t) {
		c, note := have[r.name], notes[r.name]
		listed[r.name] = true
		if strings.HasSuffix(r.name, "|help") || c != nil && len(c.Subcommands) > 0 ||
			c == nil && hasSubcommands(t, r.name) {
			continue
		}
		total++
		if c == nil {
			note = unsupportedReason(r.name)
		}
		state := "works"
		switch {
		case c != nil && strings.HasPrefix(note, "Refused"):
			state = "refused"
		case c != nil && note != "":
			state = "works, with a difference"
			works++
		case c != nil:
			works++
		case note == "":
			t.Errorf("%s is not implemented: say why in unsupportedCommands", r.name)
		default:
			state = "refused"
		}
		groups[r.group] = append(groups[r.group],
			fmt.Sprintf("| %s | %s | %s | %s |", title(r.name), state, classCell(t, c), note))
	}
	var own []string
	for name, c := range have {
		if !listed[name] && len(c.Subcommands) == 0 && c.Name != "help" {
			own = append(own, fmt.Sprintf("| %s | %s | %s |", title(name), classCell(t, c), c.Help.Summary))
		}
	}
	slices.Sort(own)
	b := &strings.Builder{}
	fmt.Fprintf(b, "# Commands\n\nEvery command of Redis 7.4, and what it does here: %d of %d work. What is "+
		"refused gets an error and changes nothing.\n", works, total)
	b.WriteString("This page is written by `go test ./resp -update` from the table of commands and `notes.txt`.\n")
	b.WriteString(classLegend)
	for _, group := range slices.Sorted(maps.Keys(groups)) {
		fmt.Fprintf(b, "\n## %s\n\n| Command | | Class | |\n|---|---|---|---|\n%s\n",
			strings.ToUpper(group[:1])+group[1:], strings.Join(groups[group], "\n"))
	}
	fmt.Fprintf(b, "\n## Beyond Redis 7.4\n\n| Command | Class | |\n|---|---|---|\n%s\n", strings.Join(own, "\n"))
	return b.String()
}

const classLegend = `
In a cluster with sites, the class of a command on keys says where it runs, unless a rule for its keys says otherwise.

| Class | Runs | While the home site cannot be reached |
|---|---|---|
| local | In the client's site | It works. |
| prefers-home | In the home site | It runs in the client's site, or is refused with ` + "`--strict`" + `. |
| only-home | In the home site | It is refused. |
`

// variableClasses describes the commands whose class depends on the call.
var variableClasses = map[string]string{
	"set":     "local; prefers-home with GET; only-home with NX or a comparison",
	"msetex":  "local; only-home with NX or XX",
	"hsetex":  "local; only-home with FNX or NX",
	"delex":   "local; only-home with a comparison",
	"copy":    "only-home; local with REPLACE",
	"restore": "only-home; local with REPLACE",
	"move":    "only-home",
	"exec":    "the highest of its commands; only-home after WATCH",
}

// classCell returns the class of a command, or "" if it has no keys. c may be nil.
func classCell(t *testing.T, c *Command) string {
	if c == nil {
		return ""
	}
	text, varies := variableClasses[c.FullName()]
	switch {
	case varies:
		return text
	case c.Data != nil && c.Data.ClassByArgs != nil:
		t.Errorf("the class of %s depends on its arguments: say how in variableClasses", c.Name)
	case c.Data != nil:
		return c.Data.Class.String()
	case c.Flags&(FlagWrite|FlagReadonly) != 0 || c.Name == "watch":
		return types.Local.String()
	}
	return ""
}

func hasSubcommands(t *testing.T, name string) bool {
	return slices.ContainsFunc(redisCommands(t), func(c redisCommand) bool {
		return strings.HasPrefix(c.name, name+"|")
	})
}

func title(name string) string { return strings.ToUpper(strings.ReplaceAll(name, "|", " ")) }

func TestTheReferenceIsUpToDate(t *testing.T) {
	page := referencePage(t)
	if *update {
		if err := os.WriteFile(referencePath, []byte(page), 0o644); err != nil {
			t.Fatal(err)
		}
		return
	}
	was, err := os.ReadFile(referencePath)
	if err != nil {
		t.Fatal(err)
	}
	if string(was) != page {
		t.Error("docs/reference/commands.md is not up to date: go test ./resp -update")
	}
}
