package script

import (
	"regexp"
	"slices"
	"strings"

	"shoal/internal/types"
)

// maxAnalyzedText is the length of the longest script whose commands are looked for, in bytes.
const maxAnalyzedText = 8 << 10

// redisMention matches every name through which a script can reach redis.call. Its groups are the field of the table
// redis or server that follows, if any, and the first argument of a call if that is a plain string literal.
var redisMention = regexp.MustCompile(
	`\b(?:_G|load|loadstring)\b|\b(?:redis|server)\b(?:\.(\w+)(?:\s*\(\s*(?:'(\w+)'|"(\w+)")\s*[,)])?)?`)

// Calls returns all commands that the program can run. ok is false unless its text proves that, because it names a data
// command in every call.
func (p *Program) Calls() (codes []types.Code, ok bool) { return p.calls, p.calls != nil }

// callsOf returns the result of Program.Calls, or nil. Comments and strings are read as code, which can only add
// commands or make the result nil.
func callsOf(text string) (codes []types.Code) {
	if len(text) > maxAnalyzedText {
		return nil
	}
	for _, m := range redisMention.FindAllStringSubmatch(text, -1) {
		if field := m[1]; field != "" && field != "call" && field != "pcall" {
			continue
		}
		cmd := byName[strings.ToLower(m[2]+m[3])]
		if cmd == nil {
			return nil
		}
		codes = append(codes, cmd.Code)
		if cmd.Code == delCode || cmd.Code == unlinkCode {
			codes = append(codes, types.Release) // see Commands.do
		}
	}
	slices.Sort(codes)
	return slices.Clone(slices.Compact(codes))
}
