package manual

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"shoal/internal/conf"
)

// Invocation is a command line of the program shoal.
type Invocation struct {
	Place string
	Args  []string // without the program's name
}

// shoalLine matches a shoal command at the start of a line or after a pipe, up to a comment or an ampersand.
var shoalLine = regexp.MustCompile(`(?:^\s*|\| )shoal (.+?)(?:\s+#.*|\s+&.*)?$`)

// Invocations returns the shoal commands among lines of shell code. It expands nothing, and drops the word "...".
func Invocations(lines []Line) ([]Invocation, error) {
	var found []Invocation
	for i := 0; i < len(lines); i++ {
		line := lines[i]
		for strings.HasSuffix(line.Text, `\`) && i+1 < len(lines) {
			i++
			line.Text = strings.TrimSuffix(line.Text, `\`) + lines[i].Text
		}
		m := shoalLine.FindStringSubmatch(line.Text)
		if m == nil {
			continue
		}
		args, err := conf.Words(m[1])
		if err != nil {
			return nil, fmt.Errorf("%s: %w", line.Place, err)
		}
		args = slices.DeleteFunc(args, func(arg string) bool { return arg == ellipsis })
		found = append(found, Invocation{line.Place, args})
	}
	return found, nil
}
