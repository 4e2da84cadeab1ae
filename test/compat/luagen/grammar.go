package main

import (
	"embed"
	"fmt"
	"io/fs"
	"regexp"
	"strconv"
	"strings"
)

//go:embed grammar/*.txt
var grammarFiles embed.FS

// A grammar maps names to rules. In a grammar file, a line "name = simplest" starts a rule, and each line that starts
// with one tab is one of its productions. A line that starts with two tabs continues the production on a new line.
// A production may start with a weight ("3* "), and then with ". " if it is a leaf, which needs no further depth.
//
// A production is Lua text with these placeholders:
//
//	<<a|b|c>>     one of the alternatives
//	$name         an expansion of that rule; $name*2-5 is two to five of them
//	$int.3.9      an integer from 3 to 9
//	$var.num      a visible variable of type num
//	$1:num        a new variable of type num, which may shadow another; $1:num! is never assigned
//	$1+num        the same, with a name that no other variable has
//	$1=num        a visible variable of type num that may be assigned
//	$1            the same variable again
//	$bind         makes the production's new variables visible
//	$open.loop    opens a scope: block, loop, or a function (fn, vararg, numfn, coroutine); $close closes it
//	$in.loop      restricts the production to such a scope
//	$;            nothing; it separates a placeholder from the text that follows
type grammar map[string]*rule

type rule struct {
	simplest    string // what the shrinker puts in the place of an expansion
	all, leaves []string
}

var (
	placeholder = regexp.MustCompile(
		`<<.*?>>|\$;|\$\d(?:[:+=][a-z]+!?)?|\$(?:int\.\d+\.\d+|(?:var|open|in)\.[a-z]+|[a-z]+(?:\*\d+-\d+)?)`)
	productionPrefix = regexp.MustCompile(`^\t(?:(\d+)\* )?(\. )?`)
)

func loadGrammar() (grammar, error) {
	names, err := fs.Glob(grammarFiles, "grammar/*.txt")
	if err != nil {
		return nil, err
	}
	g := grammar{}
	for _, name := range names {
		text, err := grammarFiles.ReadFile(name)
		if err != nil {
			return nil, err
		}
		if err := g.parse(string(text)); err != nil {
			return nil, fmt.Errorf("%s: %w", name, err)
		}
	}
	return g, nil
}

func (g grammar) parse(text string) error {
	const continued = "\x00"
	var current *rule
	for line := range strings.SplitSeq(strings.ReplaceAll(text, "\n\t\t", continued), "\n") {
		if line == "" || line[0] == '#' {
			continue
		}
		prefix := productionPrefix.FindStringSubmatch(line)
		if prefix == nil {
			name, simplest, ok := strings.Cut(line, " =")
			if !ok || g[name] != nil {
				return fmt.Errorf("%q does not start a new rule", line)
			}
			current = &rule{simplest: strings.TrimSpace(simplest)}
			g[name] = current
			continue
		}
		if current == nil {
			return fmt.Errorf("%q belongs to no rule", line)
		}
		production := strings.ReplaceAll(line[len(prefix[0]):], continued, "\n")
		weight, _ := strconv.Atoi(prefix[1]) // it is absent or consists of digits
		for range max(weight, 1) {
			current.all = append(current.all, production)
			if prefix[2] != "" || !strings.Contains(production, "$") {
				current.leaves = append(current.leaves, production)
			}
		}
	}
	return nil
}
