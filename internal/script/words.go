package script

import (
	"errors"
	"fmt"
	"strings"

	lua "github.com/yuin/gopher-lua"
	"github.com/yuin/gopher-lua/parse"
)

// words are what the interpreter says, and what Lua says.
var words = strings.NewReplacer(
	"__unm undefined", "attempt to perform arithmetic on a table value",
	"for statement init must", "'for' initial value must",
	"for statement limit must", "'for' limit must",
	"for statement step must", "'for' step must",
	"registry overflow", "stack overflow", "lua callstack overflow", "stack overflow",
	"can not resume a dead thread", "cannot resume dead coroutine",
)

// luaWords says in Lua's words what the interpreter says in its own.
func luaWords(v lua.LValue) lua.LValue {
	s, ok := v.(lua.LString)
	if !ok {
		return v
	}
	text := words.Replace(string(s))
	if at := strings.Index(text, "cannot perform "); at >= 0 && strings.Contains(text[at:], " operation between ") {
		text = text[:at] + "attempt to perform arithmetic on a table value"
	}
	if at := strings.Index(text, "attempt to compare "); at >= 0 {
		if w := strings.Fields(text[at:]); len(w) == 6 && w[3] == w[5] {
			text = text[:at] + "attempt to compare two " + w[3] + " values"
		}
	}
	return lua.LString(text)
}

// syntaxError says in Lua's form why a text cannot be compiled.
func syntaxError(name, text string, err error) error {
	var at *parse.Error
	var late *lua.CompileError
	switch {
	case errors.As(err, &at):
		line, near := at.Pos.Line, strings.TrimSpace(at.Token)
		if line == parse.EOF {
			line, near = strings.Count(text, "\n")+1, "<eof>"
		}
		what := strings.TrimSpace(at.Message)
		switch what {
		case "syntax error", "parse error":
			what = "unexpected symbol"
		case "unterminated string":
			what = "unfinished string"
		}
		return fmt.Errorf("%s:%d: %s near '%s'", name, line, what, near)
	case errors.As(err, &late):
		return fmt.Errorf("%s:%d: %s", name, late.Line, late.Message)
	}
	return fmt.Errorf("%s: %w", name, err)
}
