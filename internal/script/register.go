package script

import (
	"strings"

	"shoal/internal/lua"
)

// callbacks are the functions of a library in one machine, by name.
type callbacks map[string]*lua.Function

// registration collects what the code of a library registers.
type registration struct {
	functions []Function
	callbacks callbacks
	roots     *lua.Table // has the callbacks too, where the memory limit sees them
	bytes     int64      // that the callbacks keep alive
}

// registerSteps is the cost of registering a function. It bounds their number.
const registerSteps = 100

// registerFunction is redis.register_function.
func (m *Machine) registerFunction(s *lua.State, a api) int {
	r := m.registration
	if r == nil {
		a.raise(s, "ERR redis.register_function can only be called on FUNCTION LOAD command")
	}
	var f Function
	var callback *lua.Function
	switch s.Top() {
	case 1:
		f, callback = namedArguments(s, a)
	case 2:
		var ok bool
		if f.Name, ok = s.Get(1).ToString(); !ok {
			a.raise(s, "ERR first argument to redis.register_function must be a string")
		}
		if callback = s.Get(2).Function(); callback == nil {
			a.raise(s, "ERR second argument to redis.register_function must be a function")
		}
	default:
		a.raise(s, "ERR wrong number of arguments to redis.register_function")
	}
	s.Spend(registerSteps + len(f.Name) + len(f.Description))
	if !isName(f.Name) {
		raise(s, "ERR "+errName)
	}
	if r.callbacks[f.Name] != nil {
		raise(s, "ERR Function already exists in the library")
	}
	r.functions, r.callbacks[f.Name] = append(r.functions, f), callback
	s.RawSet(r.roots, lua.Int(len(r.functions)), callback.Value())
	return 0
}

// namedArguments reads redis.register_function{function_name=..., callback=..., description=..., flags={...}}.
func namedArguments(s *lua.State, a api) (f Function, callback *lua.Function) {
	t := s.Get(1).Table()
	if t == nil {
		a.raise(s, "ERR calling redis.register_function with a single argument is only applicable to Lua table "+
			"(representing named arguments).")
	}
	named := false
	for key, value, next := t.Entry(0); !key.IsNil(); key, value, next = t.Entry(next) {
		name, ok := key.ToString()
		if !ok {
			a.raise(s, "ERR named argument key given to redis.register_function is not a string")
		}
		s.Spend(next)
		switch strings.ToLower(name) {
		case "function_name":
			if f.Name, named = value.ToString(); !named {
				a.raise(s, "ERR function_name argument given to redis.register_function must be a string")
			}
		case "description":
			if f.Description, f.Described = value.ToString(); !f.Described {
				a.raise(s, "ERR description argument given to redis.register_function must be a string")
			}
		case "callback":
			if callback = value.Function(); callback == nil {
				a.raise(s, "ERR callback argument given to redis.register_function must be a function")
			}
		case "flags":
			f.Flags = functionFlags(s, a, value.Table())
		default:
			a.raise(s, "ERR unknown argument given to redis.register_function")
		}
	}
	if !named {
		a.raise(s, "ERR redis.register_function must get a function name argument")
	}
	if callback == nil {
		a.raise(s, "ERR redis.register_function must get a callback argument")
	}
	return f, callback
}

func functionFlags(s *lua.State, a api, names *lua.Table) (flags Flags) {
	if names == nil {
		a.raise(s, "ERR flags argument to redis.register_function must be a table representing function flags")
	}
	for i := 1; !names.GetInt(i).IsNil(); i++ {
		s.Spend(len(FlagNames))
		name, _ := names.GetInt(i).ToString()
		flag, ok := flagNamed(strings.ToLower(name))
		if !ok {
			raise(s, "ERR unknown flag given")
		}
		flags |= flag
	}
	return flags
}
