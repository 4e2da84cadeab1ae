package conf

import (
	"errors"
	"fmt"
	"strconv"
	"strings"
)

// Directive is one line that says something.
type Directive struct {
	Name string // in lower case
	Args []string
	Line int // from 1
}

// Value is the arguments as one text, as CONFIG SET takes them.
func (d *Directive) Value() string { return strings.Join(d.Args, " ") }

// Parse reads a file. The error names the line.
func Parse(text string) (list []Directive, err error) {
	number := 0
	for line := range strings.Lines(text) {
		number++
		words, err := directive(line)
		if err != nil {
			return nil, fmt.Errorf("line %d: %w", number, err)
		}
		if len(words) > 0 {
			list = append(list, Directive{Name: strings.ToLower(words[0]), Args: words[1:], Line: number})
		}
	}
	return list, nil
}

// directive is the words of a line, none of an empty one and of a comment.
func directive(line string) ([]string, error) {
	line = strings.Trim(strings.TrimPrefix(line, "\ufeff"), " \t\r\n") // some editors begin with a byte order mark
	if line == "" || line[0] == '#' {
		return nil, nil
	}
	return Words(line)
}

// Words splits a line as Redis does: "..." knows \n \r \t \a \b \xHH, '...' only \'.
func Words(line string) (list []string, err error) {
	for {
		line = strings.TrimLeft(line, " \t\r\n\v\f")
		if line == "" {
			return list, nil
		}
		var word strings.Builder
		for line != "" && !strings.ContainsRune(" \t\r\n", rune(line[0])) {
			if quote := line[0]; quote == '"' || quote == '\'' {
				rest, ok := quoted(line[1:], quote, &word)
				if !ok {
					return nil, errors.New("unbalanced quotes")
				}
				line = rest
				break
			}
			word.WriteByte(line[0])
			line = line[1:]
		}
		list = append(list, word.String())
	}
}

// quoted adds what stands before the closing quote to a word, and returns what follows: nothing, or a blank.
func quoted(s string, quote byte, word *strings.Builder) (rest string, ok bool) {
	for s != "" {
		switch {
		case s[0] == quote:
			return s[1:], s[1:] == "" || strings.ContainsRune(" \t\r\n\v\f", rune(s[1]))
		case s[0] == '\\' && quote == '\'' && strings.HasPrefix(s, `\'`):
			word.WriteByte('\'')
			s = s[2:]
		case s[0] == '\\' && quote == '"' && len(s) > 1:
			c, n := escaped(s[1:])
			word.WriteByte(c)
			s = s[1+n:]
		default:
			word.WriteByte(s[0])
			s = s[1:]
		}
	}
	return "", false
}

// escaped is the byte that stands after a backslash, and how many bytes say so.
func escaped(s string) (c byte, n int) {
	if s[0] == 'x' && len(s) > 2 {
		if b, err := strconv.ParseUint(s[1:3], 16, 8); err == nil {
			return byte(b), 3
		}
	}
	if i := strings.IndexByte("nrtab", s[0]); i >= 0 {
		return "\n\r\t\a\b"[i], 1
	}
	return s[0], 1
}
