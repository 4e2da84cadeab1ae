package types

import "math"

// take holds the arguments of commands that pop from the first non-empty key: numkeys key [key ...] END [COUNT n].
type take struct {
	keys  [][]byte
	last  bool // END is the second of its two words
	count int
}

func parseTake(args [][]byte, first, last string) (t take, errText string) {
	n, ok := ParseInt(args[0])
	switch {
	case !ok || n < 1:
		return t, "ERR numkeys should be greater than 0"
	case n >= int64(len(args)-1):
		return t, errSyntax
	}
	t.keys, args, t.count = args[1:1+n], args[1+n:], 1
	if t.last = Is(args[0], last); !t.last && !Is(args[0], first) {
		return t, errSyntax
	}
	switch {
	case len(args) == 1:
		return t, ""
	case len(args) < 3 || !Is(args[1], "count"):
		return t, errSyntax
	}
	count, ok := ParseInt(args[2])
	switch {
	case !ok || count < 1:
		return t, "ERR count should be greater than 0"
	case len(args) > 3:
		return t, errSyntax
	}
	t.count = int(min(count, math.MaxInt32))
	return t, ""
}

// SplitTake splits the arguments of LMPOP or ZMPOP into the keys, and a function that returns the arguments of the same
// call on one of them. The number of keys must be valid.
func SplitTake(args [][]byte) (keys [][]byte, argsFor func(key []byte) [][]byte) {
	n, _ := ParseInt(args[0])
	return args[1 : 1+n], func(key []byte) [][]byte { return append([][]byte{[]byte("1"), key}, args[1+n:]...) }
}

// firstOf calls run on the keys in order, until one gives a reply other than null.
func (s *Space) firstOf(keys [][]byte, run func(*Call)) Reply {
	if !s.Has(keys...) {
		return failure(s.lack())
	}
	for _, key := range keys {
		if r := s.On(key, run); r.Form != Null {
			return r
		}
	}
	return TimedOut
}

func failure(errText string) Reply { return Reply{Form: Error, Err: errText} }
