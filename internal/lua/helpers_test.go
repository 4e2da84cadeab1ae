package lua

import (
	"errors"
	"strings"
	"testing"
)

// testLimits are ample for every test that is not about limits.
var testLimits = Limits{Steps: 200_000_000, Bytes: 64 << 20}

// testFunctions are as much of the standard library as the tests need. They barely check their arguments.
var testFunctions = map[string]GoFunction{
	"type":     func(s *State) int { return push(s, String(s.Get(1).Type().String())) },
	"tostring": func(s *State) int { return push(s, String(show(s.Get(1)))) },
	"rawget":   func(s *State) int { return push(s, tableArgument(s).Get(s.Get(2))) },
	"rawset":   func(s *State) int { s.RawSet(tableArgument(s), s.Get(2), s.Get(3)); return 0 },
	"setmetatable": func(s *State) int {
		require(s, !tableArgument(s).ReadOnly())
		tableArgument(s).SetMetatable(s.Get(2).Table())
		return push(s, s.Get(1))
	},
	"select": func(s *State) int {
		if n, ok := s.Get(1).AsNumber(); ok {
			require(s, n >= 1 && n < 1e9)
			return max(s.Top()-int(n), 0)
		}
		return push(s, Int(s.Top()-1))
	},
	"unpack": func(s *State) int {
		t := tableArgument(s)
		n := t.Len()
		require(s, n < 8000)
		for i := range n {
			s.Push(t.GetInt(i + 1))
		}
		return n
	},
	"error": func(s *State) int {
		level, ok := s.Get(2).AsNumber()
		if !ok {
			level = 1
		}
		if text, ok := s.Get(1).AsString(); ok {
			s.Raise(String(s.Where(int(level)) + text))
		}
		s.Raise(s.Get(1))
		return 0
	},
	"pcall": func(s *State) int {
		require(s, s.Top() > 0)
		return outcome(s, s.PCall(s.Top()-1, MultipleResults, Nil))
	},
	"xpcall": func(s *State) int {
		s.SetTop(2)
		return outcome(s, s.PCall(0, MultipleResults, s.Pop()))
	},
	"loadstring": func(s *State) int {
		source, _ := s.Get(1).AsString()
		s.Alloc(len(source) * CompileBytes)
		p, err := CompileChunk(source, source)
		if err != nil {
			return push(s, Nil, String(err.Error()))
		}
		return push(s, NewClosure(p, s.Globals()).Value())
	},

	"coroutine.create": func(s *State) int {
		f := s.Get(1).Function()
		require(s, f != nil && !f.IsGo())
		return push(s, s.NewThread(f).Value())
	},
	"coroutine.status": func(s *State) int { return push(s, String(threadArgument(s).Status().String())) },
	"coroutine.yield":  (*State).Yield,
	"coroutine.resume": func(s *State) int {
		n, err := s.Resume(threadArgument(s), s.Top()-1)
		if err != nil {
			return push(s, False, err.Value)
		}
		s.Insert(2, True)
		return n + 1
	},
	"string.len": func(s *State) int { return push(s, Int(len(show(s.Get(1))))) },
	"string.rep": func(s *State) int {
		text := show(s.Get(1))
		n, _ := s.Get(2).AsNumber()
		require(s, n >= 0 && n <= 1e15)
		s.Alloc(len(text) * int(min(n, 1<<32)))
		return push(s, String(strings.Repeat(text, int(n))))
	},
}

func require(s *State, valid bool) {
	if !valid {
		s.Errorf("bad argument")
	}
}

func tableArgument(s *State) *Table {
	require(s, s.Get(1).Table() != nil)
	return s.Get(1).Table()
}

func threadArgument(s *State) *Thread {
	require(s, s.Get(1).Thread() != nil)
	return s.Get(1).Thread()
}

func push(s *State, values ...Value) int {
	for _, v := range values {
		s.Push(v)
	}
	return len(values)
}

// outcome returns the results of pcall.
func outcome(s *State, err error) int {
	if raised, ok := errors.AsType[*Error](err); ok {
		return push(s, False, raised.Value)
	}
	s.Insert(1, True)
	return s.Top()
}

// show is tostring without addresses.
func show(v Value) string {
	if text, ok := v.ToString(); ok {
		return text
	}
	switch {
	case v.Type() != TypeBoolean:
		return v.Type().String()
	case v.Truthy():
		return "true"
	}
	return "false"
}

// newTestState makes a State whose globals are read-only, as in Redis.
func newTestState() *State {
	s := NewState()
	globals := s.Globals()
	for _, library := range []string{"coroutine", "string"} {
		globals.SetString(library, NewTable(0, 0).Value())
	}
	for name, f := range testFunctions {
		table := globals
		if library, field, ok := strings.Cut(name, "."); ok {
			table, name = globals.GetString(library).Table(), field
		}
		table.SetString(name, NewFunction(f).Value())
	}
	next, nextInArray := NewNext().Value(), NewIpairsIterator().Value()
	globals.SetString("next", next)
	globals.SetString("pairs", NewFunction(func(s *State) int { return push(s, next, s.Get(1), Nil) }).Value())
	ipairs := func(s *State) int { return push(s, nextInArray, s.Get(1), Int(0)) }
	globals.SetString("ipairs", NewFunction(ipairs).Value())
	meta := NewTable(0, 1)
	meta.SetString("__index", globals.GetString("string"))
	s.SetStringMetatable(meta)
	for _, t := range []*Table{globals, globals.GetString("coroutine").Table(), globals.GetString("string").Table()} {
		t.SetReadOnly(true)
	}
	return s
}

// run runs a chunk and returns its results, separated by commas.
func run(s *State, source string, limits Limits) (string, error) {
	p, err := Compile(source, "test")
	if err != nil {
		return "", err
	}
	return runProto(s, p, limits)
}

func runProto(s *State, p *Proto, limits Limits) (string, error) {
	s.Reset(limits)
	s.Push(NewClosure(p, s.Globals()).Value())
	if err := s.PCall(0, MultipleResults, Nil); err != nil {
		return "", err
	}
	var results []string
	for i := range s.Top() {
		results = append(results, show(s.Get(i+1)))
	}
	return strings.Join(results, ", "), nil
}

func expect(t *testing.T, s *State, source string, limits Limits, want string) {
	t.Helper()
	got, err := run(s, source, limits)
	if err != nil {
		got = "error: " + err.Error()
	}
	if got != want {
		t.Errorf("%.400s\n got: %s\nwant: %s", source, got, want)
	}
}
