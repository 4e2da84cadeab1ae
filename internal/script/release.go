package script

import (
	"bytes"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"shoal/internal/types"
)

// Lock libraries release a lock by a script that deletes a key if it holds the caller's token. That DEL is a
// types.Release in every script. The usual ones do nothing else, and so need no interpreter.

// releases are the usual scripts, word by word.
var releases = [][]string{
	wordsOf(`if redis.call('get', KEYS[1]) == ARGV[1] then return redis.call('del', KEYS[1]) else return 0 end`),
	wordsOf(`if redis.call('get', KEYS[1]) == ARGV[1] then return redis.call('del', KEYS[1]) end return 0`),
	wordsOf(`local token = redis.call('get', KEYS[1]) if not token or token ~= ARGV[1] then return 0 end ` +
		`redis.call('del', KEYS[1]) return 1`),
}

const releaseMost = 1 << 10 // bytes of such a text

var luaWord = regexp.MustCompile(`"\w+"|'\w+'|\w+|\S`)

// wordsOf leaves out of a text its blanks, and how names of commands are spelled.
func wordsOf(text string) []string {
	words := luaWord.FindAllString(text, -1)
	for i, w := range words {
		if len(w) > 2 && (w[0] == '"' || w[0] == '\'') {
			words[i] = "'" + strings.ToLower(w[1:len(w)-1]) + "'"
		}
	}
	return words
}

// releaseLine is the line of the GET in one of the usual scripts, 0 in any other text that compiles.
func releaseLine(text string) int {
	if len(text) > releaseMost || strings.Contains(text, "\r") {
		return 0
	}
	words := wordsOf(text)
	if !slices.ContainsFunc(releases, func(usual []string) bool { return slices.Equal(usual, words) }) {
		return 0
	}
	before, rest, _ := strings.Cut(text, "redis")
	if call, _, _ := strings.Cut(rest, ")"); strings.Contains(call, "\n") {
		return 0
	}
	return 1 + strings.Count(before, "\n")
}

// Releases reports whether all that the program does is a types.Release of its first key by its first argument.
func (p *Program) Releases() bool { return p.releaseLine > 0 }

// ReleaseError is what such a program answers where the Release answers an error.
func (p *Program) ReleaseError(errText string) string {
	if !types.WrongType(errText) {
		return errText
	}
	return fmt.Sprintf("%s script: %s, on @user_script:%d.", errText, p.SHA, p.releaseLine)
}

// tokensMost is among how many arguments of a script a token is looked for.
const tokensMost = 8

// noteToken remembers that a GET has answered one of the script's arguments.
func (c *Commands) noteToken(key, value []byte) {
	if slices.ContainsFunc(c.Args[:min(len(c.Args), tokensMost)], func(arg []byte) bool {
		return bytes.Equal(arg, value)
	}) {
		c.lock, c.token = key, [][]byte{value}
	}
}

var getCode, delCode, unlinkCode = types.Named("get"), types.Named("del"), types.Named("unlink")
