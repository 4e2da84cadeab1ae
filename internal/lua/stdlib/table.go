package stdlib

import "shoal/internal/lua"

func (l *Libraries) tableLibrary() *lua.Table {
	return NewTable(Functions{
		"concat":   l.concat,
		"foreach":  tableForEach,
		"foreachi": tableForEachIndex,
		"getn":     func(s *lua.State) int { return push(s, lua.Int(checkTable(s, 1).Len())) },
		"insert":   tableInsert,
		"maxn":     tableMaxN,
		"remove":   tableRemove,
		"setn":     tableSetN,
		"sort":     tableSort,
	})
}

func tableSetN(s *lua.State) int {
	checkTable(s, 1)
	s.Errorf("'setn' is obsolete")
	return 0
}

func tableMaxN(s *lua.State) int {
	largest := 0.0
	eachEntry(s, checkTable(s, 1), func(key, _ lua.Value) bool {
		if n, ok := key.AsNumber(); ok {
			largest = max(largest, n)
		}
		return true
	})
	return push(s, lua.Number(largest))
}

func (l *Libraries) concat(s *lua.State) int {
	separator, t := optionalString(s, 2, ""), checkTable(s, 1)
	first, last := optionalInt(s, 3, 1), optionalInt(s, 4, t.Len())
	b := l.newBuffer(s)
	for i := first; i <= last; i++ {
		s.Spend(1)
		if v := t.GetInt(i); !b.writeValue(v) {
			s.Errorf("invalid value (%s) at index %d in table for 'concat'", v.Type(), i)
		}
		if i < last && separator != "" {
			b.write(separator)
		}
	}
	return push(s, l.finish(&b))
}

func tableInsert(s *lua.State) int {
	t := checkTable(s, 1)
	end := t.Len() + 1
	switch s.Top() {
	case 2:
		s.RawSet(t, lua.Int(end), s.Get(2))
	case 3:
		position := checkInt(s, 2)
		for i := end; i > position; i-- {
			s.Spend(1)
			s.RawSet(t, lua.Int(i), t.GetInt(i-1))
		}
		s.RawSet(t, lua.Int(position), s.Get(3))
	default:
		s.Errorf("wrong number of arguments to 'insert'")
	}
	return 0
}

func tableRemove(s *lua.State) int {
	t := checkTable(s, 1)
	last := t.Len()
	position := optionalInt(s, 2, last)
	if position < 1 || position > last {
		return 0
	}
	s.Push(t.GetInt(position))
	for i := position; i < last; i++ {
		s.Spend(1)
		s.RawSet(t, lua.Int(i), t.GetInt(i+1))
	}
	s.RawSet(t, lua.Int(last), lua.Nil)
	return 1
}

// callWithTwo returns the first result of f(x, y).
func callWithTwo(s *lua.State, f, x, y lua.Value) lua.Value {
	s.Push(f)
	s.Push(x)
	s.Push(y)
	s.Call(2, 1)
	return s.Pop()
}

func tableForEach(s *lua.State) (results int) {
	t, f := checkTable(s, 1), checkFunction(s, 2)
	eachEntry(s, t, func(key, value lua.Value) bool {
		if result := callWithTwo(s, f, key, value); !result.IsNil() {
			results = push(s, result)
		}
		return results == 0
	})
	return results
}

func tableForEachIndex(s *lua.State) int {
	t, f := checkTable(s, 1), checkFunction(s, 2)
	for i, last := 1, t.Len(); i <= last; i++ {
		if result := callWithTwo(s, f, lua.Int(i), t.GetInt(i)); !result.IsNil() {
			return push(s, result)
		}
	}
	return 0
}
