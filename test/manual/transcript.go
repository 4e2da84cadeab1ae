package manual

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"shoal/internal/conf"
	"shoal/test/resptest"
)

const ellipsis = "..."

// Exchange is a command of a transcript, with the reply that the page shows.
type Exchange struct {
	Place string
	Node  int // of shoal dev, from 0
	Args  []string
	Reply []string
}

// firstPort is the port of the first node of shoal dev.
const firstPort = 6379

var (
	prompt      = regexp.MustCompile(`^(?:>|\$ redis-cli -p (\d{4})) (.+)$`)
	placeholder = regexp.MustCompile(`^(.*)"(<[a-z]+>)"$`)
)

// Transcript splits a console block. Its setup includes any first line that starts shoal dev.
func (b Block) Transcript() (setup []string, exchanges []Exchange, err error) {
	setup = slices.Clone(b.Setup)
	for i, line := range b.Lines {
		m := prompt.FindStringSubmatch(line.Text)
		switch {
		case i == 0 && strings.HasPrefix(line.Text, "$ shoal dev"):
			setup = append(setup, strings.TrimPrefix(line.Text, "$ "))
		case m != nil:
			e := Exchange{Place: line.Place}
			if port, err := strconv.Atoi(m[1]); err == nil {
				e.Node = port - firstPort
			}
			if e.Args, err = conf.Words(m[2]); err != nil {
				return nil, nil, fmt.Errorf("%s: %w", line.Place, err)
			}
			exchanges = append(exchanges, e)
		case len(exchanges) == 0:
			return nil, nil, fmt.Errorf("%s: a transcript begins with a command", line.Place)
		default:
			last := &exchanges[len(exchanges)-1]
			last.Reply = append(last.Reply, line.Text)
		}
	}
	return setup, exchanges, nil
}

// Show returns the lines in which redis-cli shows a reply of RESP2.
func Show(r resptest.Reply) []string {
	switch {
	case r.Null:
		return []string{"(nil)"}
	case r.Failed():
		return []string{"(error) " + r.Text}
	case r.Kind == '+':
		return []string{r.Text}
	case r.Kind == ':':
		return []string{"(integer) " + r.Text}
	case r.Kind == '$':
		return []string{strconv.Quote(r.Text)}
	case len(r.Items) == 0:
		return []string{"(empty array)"}
	}
	var lines []string
	width := len(strconv.Itoa(len(r.Items)))
	for i, item := range r.Items {
		margin := fmt.Sprintf("%*d) ", width, i+1)
		for _, line := range Show(item) {
			lines = append(lines, margin+line)
			margin = strings.Repeat(" ", len(margin))
		}
	}
	return lines
}

// Placeholders holds the strings that the placeholders of a page have matched so far.
type Placeholders map[string]string

// Fill replaces the placeholders among the arguments of a command.
func (p Placeholders) Fill(args []string) []string {
	filled := slices.Clone(args)
	for i, arg := range args {
		if value, ok := p[arg]; ok {
			filled[i] = value
		}
	}
	return filled
}

// Match reports whether a reply is the one that a page shows, and records the values of its placeholders.
func (p Placeholders) Match(shown, got []string) bool {
	switch {
	case len(shown) == 0:
		return len(got) == 0
	case shown[0] == ellipsis:
		return p.Match(shown[1:], got) || len(got) > 0 && p.Match(shown, got[1:])
	}
	return len(got) > 0 && p.matchLine(shown[0], got[0]) && p.Match(shown[1:], got[1:])
}

func (p Placeholders) matchLine(shown, got string) bool {
	if start, ok := strings.CutSuffix(shown, ellipsis); ok {
		return strings.HasPrefix(got, start)
	}
	m := placeholder.FindStringSubmatch(shown)
	if m == nil {
		return shown == got
	}
	quoted, ok := strings.CutPrefix(got, m[1])
	value, err := strconv.Unquote(quoted)
	if !ok || err != nil {
		return false
	}
	p[m[2]] = value
	return true
}
