package main

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"shoal/internal/conf"
)

// commandLine is what follows `shoal serve`.
type commandLine struct {
	file          string // "" none
	stdin         bool   // more configuration comes from standard input
	options       []conf.Directive
	help, version bool
}

// arity says how many words an option or a directive takes.
type arity int

const (
	unknownOption arity = iota
	oneWord
	optionalYesNo // a switch: --strict, --strict yes or --strict=false
	someWords     // one or more
	anyWords      // zero or more
)

// grammar parses command lines. It accepts those of redis-server, where every word up to the next --name belongs to
// an option, and the GNU forms: --name=value, switches without a value, and the file after an option.
type grammar struct {
	arity  func(name string) arity
	guess  func(name string) string // a suggestion for a misspelt name, to be appended to an error
	isFile func(path string) bool
}

var errTwoFiles = errors.New("serve takes at most one configuration file")

func (g grammar) parse(args []string) (line commandLine, err error) {
	for len(args) > 0 && err == nil {
		word := args[0]
		args = args[1:]
		switch {
		case word == "-h" || word == "--help":
			return commandLine{help: true}, nil
		case word == "-v" || word == "--version":
			return commandLine{version: true}, nil
		case word == "-":
			line.stdin = true
		case word == "--":
			for _, file := range args {
				if err = line.setFile(file); err != nil {
					break
				}
			}
			args = nil
		case strings.HasPrefix(word, "--"):
			args, err = g.option(&line, word[2:], args)
		case strings.HasPrefix(word, "-"):
			err = fmt.Errorf("unknown flag: %.2s (the names of settings begin with two dashes)", word)
		default:
			err = line.setFile(word)
		}
	}
	return line, err
}

func (line *commandLine) setFile(path string) error {
	if line.file != "" {
		return errTwoFiles
	}
	line.file = path
	return nil
}

// option adds the option that head begins, and returns the arguments that follow its words.
func (g grammar) option(line *commandLine, head string, args []string) (rest []string, err error) {
	end := strings.IndexAny(head+" ", "= \t")
	name, inline := strings.ToLower(head[:end]), head[end:]
	takes := g.arity(name)
	if takes == unknownOption {
		return nil, fmt.Errorf("unknown flag: --%s%s", leadingName(name), g.guess(name))
	}
	var words []string
	value, complete := strings.CutPrefix(inline, "=")
	if complete {
		words = []string{value}
	} else if words, err = conf.Words(inline); err != nil { // "--maxmemory 1gb" as one argument
		return nil, fmt.Errorf("--%s: %w", name, err)
	}
	switch {
	case len(words) > 0:
	case takes == optionalYesNo && (len(args) == 0 || !isYesOrNo(args[0])):
		words = []string{"yes"}
	case takes == anyWords && (len(args) == 0 || strings.HasPrefix(args[0], "--")):
		words = []string{""}
	case len(args) == 0:
		return nil, fmt.Errorf("flag needs an argument: --%s", name)
	default: // the first word is a value even if it begins with dashes
		words, args = []string{args[0]}, args[1:]
	}
	more := args[:wordsOfOption(args)]
	switch {
	case len(more) == 0:
	case len(more) == 1 && line.file == "" && g.isFile(more[0]) && !continues(name, words, more[0]):
		line.file = more[0]
	case !complete && (takes == someWords || takes == anyWords):
		words = append(words, more...)
	default: // the word is not shown: it may be the rest of a password
		return nil, fmt.Errorf("--%s takes one value, and what follows it is neither a flag nor the one "+
			"configuration file: quote a value that has spaces", name)
	}
	d := conf.Directive{Name: name, Args: words}
	if len(words) == 1 {
		if d, err = directiveOf(name, words[0]); err != nil {
			return nil, fmt.Errorf("--%s: %w", name, err)
		}
	}
	line.options = append(line.options, d)
	return args[len(more):], nil
}

// wordsOfOption counts the arguments before the next option. As in Redis, a - at the very end means standard input.
func wordsOfOption(args []string) int {
	for i, word := range args {
		if strings.HasPrefix(word, "--") || word == "-h" || word == "-" && i == len(args)-1 {
			return i
		}
	}
	return len(args)
}

// continues reports whether an option needs the next word, even if a file happens to have that name.
func continues(name string, words []string, next string) bool {
	halfPair := len(words) == 1 && words[0] != "" && !strings.Contains(words[0], " ")
	return halfPair && (name == "rename-command" || name == "save" && isNumber(next))
}

func isYesOrNo(word string) bool {
	return slices.Contains([]string{"yes", "no", "true", "false"}, strings.ToLower(word))
}

func isNumber(word string) bool { return word != "" && strings.Trim(word, "0123456789") == "" }

// directiveOf is the directive for a value that is given as one string: in a variable, or as --user 'alice on'.
func directiveOf(name, value string) (conf.Directive, error) {
	if name != "user" && name != "rename-command" || value == "" {
		return conf.Directive{Name: name, Args: []string{value}}, nil
	}
	words, err := conf.Words(value)
	return conf.Directive{Name: name, Args: words}, err
}

// leadingName is the part of an unknown word that can be the name of a setting. The rest may be a password, as in
// requirepass:secret, and is not shown.
func leadingName(word string) string {
	end := strings.IndexFunc(word+" ", func(r rune) bool {
		return (r < 'a' || r > 'z') && (r < '0' || r > '9') && r != '-' && r != '_'
	})
	return word[:end]
}
