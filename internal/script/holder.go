package script

import (
	"bytes"
	"regexp"
	"slices"
	"strconv"

	"shoal/internal/types"
)

// Lock libraries renew a lock with a script that sets a key's TTL if the key holds the caller's token. This file tells
// the Space which reads may be such a check; see types.HolderCheck.

// comparison matches an equality test or a search, with the first word after the operator.
var comparison = regexp.MustCompile(`[=~]=\s*(nil\b|false\b|true\b|-?\d|)|\b(?:find|match|rawequal)\b`)

// comparesStrings reports whether a script may test a string for being, or containing, another. One that only compares
// with nil, booleans and literal numbers cannot tell one holder of a lock from another.
func comparesStrings(text string) bool {
	if len(text) > maxAnalyzedText {
		return true
	}
	return slices.ContainsFunc(comparison.FindAllStringSubmatch(text, -1), func(m []string) bool { return m[1] == "" })
}

// compares is comparesStrings for the code of a run.
func (r *Run) compares() bool {
	if r.Library != nil {
		return r.Library.compares
	}
	return r.Program.compares
}

var (
	hgetCode   = types.Named("hget")
	fieldReads = []types.Code{types.Named("hmget"), types.Named("hgetall")}
	// memberTests reply 0, and memberLookups null, if a collection lacks an element.
	memberTests   = []types.Code{types.Named("hexists"), types.Named("sismember")}
	memberLookups = []types.Code{types.Named("zscore"), types.Named("zrank")}
	// valueReads return a string or the value of a field.
	valueReads = []types.Code{
		getCode, hgetCode, types.Named("mget"), types.Named("getrange"), types.Named("getex"), types.Named("set"),
		types.Named("lindex"), types.Named("digest"),
	}
)

// holderCheck classifies one step of a command, with its arguments after the key and its reply.
func (c *Commands) holderCheck(code types.Code, args [][]byte, reply *types.Reply) types.HolderCheck {
	switch {
	case reply.Form == types.Null || reply.Form == types.Error:
	case slices.Contains(memberTests, code) && reply.Int == 1, slices.Contains(memberLookups, code):
		return c.tokenCheck(args[0])
	case reply.Form == types.Bulk && slices.Contains(valueReads, code):
		check := c.tokenCheck(reply.Value)
		if check == types.HolderFound {
			return check
		}
		if c.Compares || code == hgetCode && c.tokenCheck(args[0]) != types.NoHolderCheck {
			return types.HolderRead
		}
	case c.Compares && slices.Contains(fieldReads, code):
		return c.fieldsCheck(reply.Value)
	}
	return types.NoHolderCheck
}

// tokenCheck classifies something that a script has found in a key. A number may equal an argument by chance, as a
// count does its limit.
func (c *Commands) tokenCheck(found []byte) types.HolderCheck {
	switch {
	case len(found) == 0 || !c.isFromArgument(found):
		return types.NoHolderCheck
	case isNumber(found):
		return types.HolderRead
	}
	return types.HolderFound
}

// fieldsCheck looks for a token in an array reply.
func (c *Commands) fieldsCheck(reply []byte) types.HolderCheck {
	for line := range bytes.SplitSeq(reply, []byte("\r\n")) {
		if c.tokenCheck(line) == types.HolderFound {
			return types.HolderFound
		}
	}
	return types.NoHolderCheck
}

// maxHolderArguments is how many of a script's arguments are searched for a token. Some libraries renew a hundred locks
// in one call.
const maxHolderArguments = 256

// isFromArgument reports whether a text is one of the script's arguments, or one of the two begins with the other.
// Libraries append metadata, or the number of a permit, to their tokens.
func (c *Commands) isFromArgument(text []byte) bool {
	args := c.Args[:min(len(c.Args), maxHolderArguments)]
	return slices.ContainsFunc(args, func(arg []byte) bool {
		return bytes.Equal(arg, text) || beginsWithToken(arg, text) || beginsWithToken(text, arg)
	})
}

// minPrefixToken is the length of the shortest token that is recognized at the start of a text, in bytes.
const minPrefixToken = 4

func beginsWithToken(text, token []byte) bool {
	return len(token) >= minPrefixToken && bytes.HasPrefix(text, token) && !isNumber(token)
}

// maxNumberText is the length from which a text counts as a token even if it is a number, in bytes.
const maxNumberText = 24

func isNumber(text []byte) bool {
	if len(text) >= maxNumberText {
		return false
	}
	_, err := strconv.ParseFloat(string(text), 64)
	return err == nil
}
