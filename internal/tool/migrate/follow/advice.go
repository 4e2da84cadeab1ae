package follow

import (
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// The commands that messages advise must work as they stand, also in a terminal with another working directory.

var plainWord = regexp.MustCompile(`^[\w@%+=:,./-]+$`)

// command returns a shoal import command for this state directory, quoted for a shell.
func (o Options) command(flags ...string) string {
	dir, err := filepath.Abs(o.Dir)
	if err != nil {
		dir = o.Dir
	}
	words := slices.Concat([]string{"shoal", "import"}, flags, []string{"--state", dir})
	for i, word := range words {
		if !plainWord.MatchString(word) {
			words[i] = "'" + strings.ReplaceAll(word, "'", `'\''`) + "'"
		}
	}
	return strings.Join(words, " ")
}

func (o Options) abortCommand() string {
	return o.command(append([]string{"--abort"}, o.TargetFlags...)...)
}

func (o Options) startAgain() string {
	return "run " + o.abortCommand() + ", empty the target databases and start again"
}
