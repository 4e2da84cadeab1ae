package script

import (
	"bytes"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"shoal/internal/types"
)

// Lock libraries release a lock with a script that deletes a key if it holds the caller's token. In any script, such a
// DEL becomes a types.Release. The common scripts do nothing else, so they need no interpreter.

// releases are the common scripts, as tokens.
var releases = [][]string{
	wordsOf(`if redis.call('get', KEYS[1]) == ARGV[1] then return redis.call('del', KEYS[1]) else return 0 end`),
	wordsOf(`if redis.call('get', KEYS[1]) == ARGV[1] then return redis.call('del', KEYS[1]) end return 0`),
	wordsOf(`local token = redis.call('get', KEYS[1]) if not token or token ~= ARGV[1] then return 0 end ` +
		`redis.call('del', KEYS[1]) return 1`),
}

const maxReleaseText = 1 << 10 // bytes

var luaWord = regexp.MustCompile(`"\w+"|'\w+'|\w+|\S`)

// wordsOf splits a script into tokens, and normalizes the name of the api, and the case and the quotes of command
// names.
func wordsOf(text string) []string {
	words := luaWord.FindAllString(text, -1)
	for i, w := range words {
		if len(w) > 2 && (w[0] == '"' || w[0] == '\'') {
			words[i] = "'" + strings.ToLower(w[1:len(w)-1]) + "'"
		} else if api(w) == serverAPI {
			words[i] = string(redisAPI)
		}
	}
	return words
}

// releaseLine returns the line of the GET in one of the common scripts, and 0 for any other valid script.
func releaseLine(text string) int {
	if len(text) > maxReleaseText || strings.Contains(text, "\r") {
		return 0
	}
	words := wordsOf(text)
	if !slices.ContainsFunc(releases, func(known []string) bool { return slices.Equal(known, words) }) {
		return 0
	}
	text = strings.ReplaceAll(text, string(serverAPI), string(redisAPI))
	before, rest, _ := strings.Cut(text, string(redisAPI))
	if call, _, _ := strings.Cut(rest, ")"); strings.Contains(call, "\n") {
		return 0
	}
	return 1 + strings.Count(before, "\n")
}

// Releases reports whether the program is only a types.Release of its first key, with its first argument as the token.
func (p *Program) Releases() bool { return p.releaseLine > 0 }

// ReleaseError returns the error of such a program, given the error of its Release.
func (p *Program) ReleaseError(errText string) string {
	if !types.WrongType(errText) {
		return errText
	}
	return fmt.Sprintf("%s script: %s, on @user_script:%d.", errText, p.SHA, p.releaseLine)
}

// maxTokenArguments is how many of a script's arguments are searched for a token.
const maxTokenArguments = 8

// noteToken remembers that a GET has returned one of the script's arguments. In a script that compares no strings, that
// is a coincidence.
func (c *Commands) noteToken(key, value []byte) {
	args := c.Args[:min(len(c.Args), maxTokenArguments)]
	i := slices.IndexFunc(args, func(arg []byte) bool { return bytes.Equal(arg, value) })
	if i < 0 || !c.Compares {
		return
	}
	if c.tokens == nil {
		c.tokens = map[string][]byte{}
	}
	c.tokens[string(key)] = args[i]
}

// forgetTokens drops the tokens of the keys that a command may have changed.
func (c *Commands) forgetTokens(cmd *types.Command, command [][]byte) {
	if len(c.tokens) > 0 && cmd.Code.Write() {
		for _, key := range cmd.Keys.Of(command) {
			delete(c.tokens, string(key))
		}
	}
}

var getCode, delCode, unlinkCode = types.Named("get"), types.Named("del"), types.Named("unlink")
