package types

import (
	"flag"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
)

var update = flag.Bool("update", false,
	"write what follows from the table: testdata/numbers and the list in docs/commands.md")

// numbers lists the commands with their numbers.
func numbers() (out string) {
	for _, cmd := range Commands {
		kind := "read"
		if cmd.Code.Write() {
			kind = "write"
		}
		out += fmt.Sprintf("%-16s %4d %s\n", cmd.Name, cmd.Code&^Writes, kind)
	}
	return out
}

// A command's number never changes, because nodes of different versions communicate.
func TestNumbersStay(t *testing.T) {
	const path = "testdata/numbers"
	was, err := os.ReadFile(path)
	if err != nil && !*update {
		t.Fatal(err)
	}
	now := numbers()
	for line := range strings.Lines(string(was)) {
		if !strings.Contains(now, line) {
			t.Errorf("gone, or changed: %s", line)
		}
	}
	if !*update && now != string(was) {
		t.Error("there are new commands: go test ./internal/types -update")
	}
	if *update && !t.Failed() {
		if err := os.WriteFile(path, []byte(now), 0o644); err != nil {
			t.Fatal(err)
		}
	}
}

// titles are the lines of the list in docs/commands.md, by group.
var titles = map[string]string{
	groupString: "strings", groupGeneric: "keys", groupSiblings: "siblings", groupHash: "hashes", "set": "sets",
	"sorted-set": "sorted sets",
	"list":       "lists", "stream": "streams", "geo": "geospatial", "bitmap": "bitmaps", "hyperloglog": "HyperLogLog",
	groupScripting: "scripts",
}

// The list of commands in docs/commands.md has a line for each group.
func TestTheListHasEveryCommand(t *testing.T) {
	const path = "../../docs/commands.md"
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	lines := strings.Split(string(text), "\n")
	for group, title := range titles {
		if !slices.ContainsFunc(Commands, func(cmd *Command) bool { return cmd.Help.Group == group }) {
			continue
		}
		want := "| " + title + " |"
		i := slices.IndexFunc(lines, func(line string) bool { return strings.HasPrefix(line, want) })
		if i < 0 {
			t.Fatalf("no line for %s", title)
		}
		for _, cmd := range Commands {
			if cmd.Help.Group == group {
				want += " " + strings.ToUpper(strings.ReplaceAll(cmd.Name, "|", " "))
			}
		}
		want += " |"
		if lines[i] != want && !*update {
			t.Errorf("the line for %s is not up to date: go test ./internal/types -update", title)
		}
		lines[i] = want
	}
	if *update {
		if err := os.WriteFile(path, []byte(strings.Join(lines, "\n")), 0o644); err != nil {
			t.Fatal(err)
		}
	}
}

func TestEveryTableEntryIsComplete(t *testing.T) {
	for _, cmd := range Commands {
		h := &cmd.Help
		if (cmd.Run == nil) == (cmd.Across == nil) || cmd.Arity == 0 || cmd.Keys == (Keys{}) ||
			cmd.Name != strings.ToLower(cmd.Name) {
			t.Errorf("%s: a column is missing", cmd.Name)
		}
		if titles[h.Group] == "" {
			t.Errorf("%s: group %q has no line in docs/commands.md", cmd.Name, h.Group)
		}
		if h.Summary == "" || h.Since == "" || h.Group == "" || h.Complexity == "" || len(h.KeyFlags) == 0 ||
			len(h.Args) == 0 {
			t.Errorf("%s: its help lacks something", cmd.Name)
		}
		if cmd.Run != nil && (cmd.Keys.Last == cmd.Keys.First) != (cmd.Join == Single) {
			t.Errorf("%s: how do its replies become one?", cmd.Name)
		}
		if Named(cmd.Name) != cmd.Code || cmd.Code.Command() != cmd {
			t.Errorf("%s is not found", cmd.Name)
		}
	}
}
