package stdlib

import (
	"fmt"

	"shoal/internal/lua"
)

// MaxSource is the length of the longest text that is compiled, in bytes. Compiling cannot be interrupted, and takes
// up to lua.CompileBytes of memory per byte.
const MaxSource = 128 << 10

// The steps of compiling: per call, and per byte of source.
const compileSteps, compileStepsPerByte = 500, 8

func baseLoadString(s *lua.State) int {
	source := checkString(s, 1)
	return pushChunk(s, source, optionalString(s, 2, source))
}

// load compiles the pieces that a function returns. An error of that function is a result, like a syntax error.
func (l *Libraries) load(s *lua.State) int {
	name, reader := optionalString(s, 2, "=(load)"), checkFunction(s, 1)
	source := l.newBuffer(s)
	for {
		s.SetTop(2)
		s.Push(reader)
		if raised := protectedCall(s, 0, lua.Nil); raised != nil {
			return pushFailure(s, lua.Nil, raised.Value)
		}
		piece, before := s.Get(3), len(source.b)
		if !piece.IsNil() && !source.writeValue(piece) {
			s.Push(lua.Nil)
			return 1 + pushText(s, s.Where(1)+"reader function must return a string")
		}
		if len(source.b) == before {
			text, _ := l.finish(&source).AsString()
			return pushChunk(s, text, name)
		}
	}
}

// pushChunk pushes the function of a source text, or nil and the reason why it does not compile.
func pushChunk(s *lua.State, source, name string) int {
	if len(source) > MaxSource {
		s.Push(lua.Nil)
		return 1 + pushText(s, fmt.Sprintf("the script is longer than %d bytes", MaxSource))
	}
	s.Spend(compileSteps + len(source)*compileStepsPerByte)
	s.Alloc(len(source)*lua.CompileBytes + len(name))
	proto, err := lua.CompileChunk(source, name)
	if err != nil {
		s.Push(lua.Nil)
		return 1 + pushText(s, err.Error())
	}
	s.Alloc(proto.Size())
	return push(s, lua.NewClosure(proto, s.Globals()).Value())
}
