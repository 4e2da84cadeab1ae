package script

import (
	"crypto/sha1"
	"encoding/hex"
	"fmt"

	"shoal/internal/lua"
	"shoal/internal/lua/stdlib"
	"shoal/internal/types"
)

// MaxText is the length of the longest script or library, in bytes.
const MaxText = stdlib.MaxSource

// Program is a compiled script. It never changes, so any number of machines may run it at once.
type Program struct {
	SHA   string // of the text, as 40 lower-case hexadecimal digits
	Text  []byte
	Flags Flags
	proto *lua.Proto
	size  int // see Size

	releaseLine int          // see Releases
	mayList     bool         // see MayList
	compares    bool         // see comparesStrings
	calls       []types.Code // see Calls
}

// MayList reports whether the script's text names a command on a whole database, such as KEYS.
func (p *Program) MayList() bool { return p.mayList }

// SHA returns the name by which clients call a script.
func SHA[T []byte | string](text T) string {
	sum := sha1.Sum([]byte(text))
	return hex.EncodeToString(sum[:])
}

// Compile makes a program. An error has Redis's text, without a prefix.
func Compile(text []byte) (*Program, error) {
	source := string(text)
	flags, body, err := shebang(source)
	if err != nil {
		return nil, err
	}
	proto, err := compile(body, "user_script")
	if err != nil {
		return nil, fmt.Errorf("Error compiling script (new function): %w", err)
	}
	return &Program{
		SHA: SHA(text), Text: text, Flags: flags, proto: proto, size: sizeHeader + cap(text) + proto.Size(),
		releaseLine: releaseLine(source), mayList: mentionsListing(text), calls: callsOf(source),
		compares: comparesStrings(source),
	}, nil
}

func compile(source, name string) (*lua.Proto, error) {
	if len(source) > MaxText {
		return nil, fmt.Errorf("%s: the script is longer than %d bytes", name, MaxText)
	}
	return lua.Compile(source, name)
}
