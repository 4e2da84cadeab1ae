package script

import (
	"crypto/sha1"
	"encoding/hex"
	"errors"
	"fmt"
	"strings"

	lua "github.com/yuin/gopher-lua"
	"github.com/yuin/gopher-lua/parse"
)

// MaxText is how long a script may be, bytes. Compiling takes longer than in proportion.
const MaxText = 128 << 10

// binaryMark is how compiled Lua begins, which is never taken.
const binaryMark = "\x1bLua"

// Program is a compiled script. It never changes, and any number of machines may run it at once.
type Program struct {
	SHA   string // of the text, 40 lower-case hexadecimal digits
	Text  []byte
	Flags Flags
	proto *lua.FunctionProto
	size  int // see Size

	releaseLine int // see Releases
}

// SHA is the name under which a script is known.
func SHA[T []byte | string](text T) string {
	sum := sha1.Sum([]byte(text))
	return hex.EncodeToString(sum[:])
}

// Compile makes a program, or an error in Redis's words, without a prefix.
func Compile(text []byte) (*Program, error) {
	flags, body, err := shebang(string(text))
	if err != nil {
		return nil, err
	}
	proto, err := compile(body, "user_script")
	if err != nil {
		return nil, fmt.Errorf("Error compiling script (new function): %w", err)
	}
	return &Program{
		SHA: SHA(text), Text: text, Flags: flags, proto: proto, size: sizeHeader + cap(text) + shrink(proto),
		releaseLine: releaseLine(string(text)),
	}, nil
}

// compile makes the function of rewrite.go, which gets the helpers and answers the program.
func compile(text, name string) (*lua.FunctionProto, error) {
	if len(text) > MaxText {
		return nil, fmt.Errorf("%s: the script is longer than %d bytes", name, MaxText)
	}
	if strings.HasPrefix(text, binaryMark) {
		return nil, errors.New("attempt to load chunk with wrong mode: only text is taken")
	}
	stmts, err := parse.Parse(strings.NewReader(text), name)
	if err != nil {
		return nil, syntaxError(name, text, err)
	}
	stmts, err = program(stmts)
	if err != nil {
		return nil, fmt.Errorf("%s:%w", name, err)
	}
	proto, err := lua.Compile(stmts, name)
	if err != nil {
		return nil, syntaxError(name, text, err)
	}
	return proto, nil
}
