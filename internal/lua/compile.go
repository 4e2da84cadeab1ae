package lua

import (
	"errors"
	"strings"
)

// Compile translates a chunk. The name is used in messages as it is, for example "user_script". An error has Lua's
// text, such as "user_script:1: unexpected symbol near '<eof>'".
//
// Compiling is not metered. It takes time in proportion to the length of the source, and temporarily up to
// CompileBytes of memory per byte, so the caller must bound the length.
func Compile(source, name string) (*Proto, error) {
	return compile(source, name, &chunkNames{given: "@" + name, shown: strings.Clone(name)})
}

// CompileBytes is the most memory that a compilation needs per byte of source.
const CompileBytes = 256

// CompileChunk is Compile with a chunk name as loadstring takes it. Messages show "=name" and "@name" as name, and
// anything else as [string "..."]; they shorten long names.
func CompileChunk(source, chunkName string) (*Proto, error) {
	const syntaxErrorWidth, runtimeErrorWidth = 80, 60
	chunkName, _, _ = strings.Cut(chunkName, "\x00")
	names := &chunkNames{given: strings.Clone(chunkName), shown: strings.Clone(shorten(chunkName, runtimeErrorWidth))}
	return compile(source, shorten(chunkName, syntaxErrorWidth), names)
}

// shorten returns the form of a chunk name that messages show, which is shorter than width.
func shorten(name string, width int) string {
	if rest, ok := strings.CutPrefix(name, "="); ok {
		return rest[:min(len(rest), width-1)]
	}
	if rest, ok := strings.CutPrefix(name, "@"); ok {
		if keep := width - 8; len(rest) > keep {
			return "..." + rest[len(rest)-keep:]
		}
		return rest
	}
	keep := min(len(name), width-17)
	if i := strings.IndexAny(name[:keep], "\r\n"); i >= 0 {
		keep = i
	}
	if keep < len(name) {
		return `[string "` + name[:keep] + `..."]`
	}
	return `[string "` + name + `"]`
}

func compile(source, name string, names *chunkNames) (p *Proto, err error) {
	defer func() {
		switch r := recover().(type) {
		case nil:
		case syntaxError:
			err = errors.New(string(r))
		default:
			panic(r)
		}
	}()
	u := &unit{source: source, name: name, names: names, strings: map[string]Value{}}
	p = generateFunction(u, parse(source, name))
	p.textBytes += len(names.given) + len(names.shown)
	return p, nil
}
