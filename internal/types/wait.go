package types

import (
	"bytes"
	"math"
	"math/big"

	"shoal/internal/causal"
	"shoal/internal/tally"
)

// Wait describes what a blocking command, such as BLPOP, waits for after finding nothing. Running such a command checks
// only once, so it never blocks in a transaction or script.
type Wait struct {
	Kind    causal.Kind // the type that the keys must receive
	Keys    [][]byte    // none: it does not wait
	Timeout int64       // ms, 0: for ever
	Rivals  []byte      // stream waiters with the same name compete for entries; nil: all get the same ones

	// AllKeys is the arguments, after the name, that retry the command on all its keys. Several may have data by then:
	// a read returns them all, and a pop takes from the first.
	AllKeys [][]byte
	// Joint makes every retry use AllKeys. The caller sets it if they are one operation.
	Joint bool
	// PassesOver says that a key which gets another type during the wait counts as empty. A move does not, because its
	// WRONGTYPE may be about the destination.
	PassesOver bool

	again func(key []byte) [][]byte
}

// RetryArgs returns the command's arguments, after the name, for retrying when one of its keys may have data.
func (w *Wait) RetryArgs(key []byte) [][]byte {
	if w.Joint {
		return w.AllKeys
	}
	return w.again(key)
}

// OneKey returns the command's arguments, after the name, for running it on one of its keys alone.
func (w *Wait) OneKey(key []byte) [][]byte { return w.again(key) }

// IsEmptyReply reports whether a reply says that there was nothing to take.
func IsEmptyReply(f Form, value []byte) bool {
	return f == Null || f == Tree && bytes.HasPrefix(value, nothing)
}

var nothing = appendNullArray(nil)

// TimedOut is the reply of a blocking command that timed out.
var TimedOut = Reply{Form: Tree, Value: nothing}

const (
	errTimeout         = "ERR timeout is not a float or out of range"
	errTimeoutNegative = "ERR timeout is negative"
	errTimeoutRange    = "ERR timeout is out of range"
)

// maxTimeout is the longest timeout in ms. Redis refuses one that overflows when it adds the current time.
const maxTimeout = math.MaxInt64 - 1<<41

// parseTimeout reads seconds, which may have a fraction, as ms.
func parseTimeout(arg []byte) (ms int64, errText string) {
	f, ok := tally.ParseFloat(arg)
	if !ok {
		return 0, errTimeout
	}
	ms, accuracy := f.Mul(f, big.NewFloat(1000)).Int64()
	switch {
	case ms > maxTimeout:
		return 0, errTimeoutRange
	case ms < 0:
		return 0, errTimeoutNegative
	case accuracy == big.Below:
		ms++
	}
	return ms, ""
}

// waitsForKeys is for commands whose arguments are keys followed by a timeout.
func waitsForKeys(k causal.Kind) func(args [][]byte, _ []byte) Wait {
	return func(args [][]byte, _ []byte) Wait {
		keys, last := args[:len(args)-1], args[len(args)-1]
		ms, _ := parseTimeout(last)
		again := func(key []byte) [][]byte { return [][]byte{key, last} }
		return Wait{Kind: k, Keys: keys, Timeout: ms, AllKeys: args, PassesOver: true, again: again}
	}
}

// waitsForCounted is for commands whose arguments begin with the timeout and the number of keys.
func waitsForCounted(k causal.Kind) func(args [][]byte, _ []byte) Wait {
	return func(args [][]byte, _ []byte) Wait {
		ms, _ := parseTimeout(args[0])
		keys, argsFor := SplitTake(args[1:])
		again := func(key []byte) [][]byte { return append([][]byte{args[0]}, argsFor(key)...) }
		return Wait{Kind: k, Keys: keys, Timeout: ms, AllKeys: args, PassesOver: true, again: again}
	}
}

// waitsForSource is for commands whose first argument is the source key and whose last is the timeout.
func waitsForSource(args [][]byte, _ []byte) Wait {
	ms, _ := parseTimeout(args[len(args)-1])
	again := func([]byte) [][]byte { return args }
	return Wait{Kind: causal.KindList, Keys: args[:1], Timeout: ms, AllKeys: args, again: again}
}
