package types

import "shoal/ring"

// NamedKeys calls fn with the stored keys that an operation names, some perhaps more than once. A script or SORT may
// compute further keys. The operation may be malformed. A key is valid only during the call.
func NamedKeys(code Code, key []byte, args [][]byte, fn func(key []byte)) {
	if code, args = unwrap(code, args); code&^Writes != groupCode {
		commandKeys(code, key, args, fn)
		return
	}
	for len(args) > 0 {
		code, n, ok := head(args[0])
		if !ok || n < 1 || n >= len(args) {
			return
		}
		commandKeys(code, args[1], args[2:1+n], fn)
		args = args[1+n:]
	}
}

// commandKeys is NamedKeys for one command, with the arguments of Space.Do.
func commandKeys(code Code, key []byte, args [][]byte, fn func(key []byte)) {
	fn(key)
	cmd := code.Command()
	if cmd == nil || cmd.Across == nil {
		return
	}
	call := args // a function's library is where Keys.Of expects the command's name
	if cmd.Name != "fcall" && cmd.Name != "fcall_ro" {
		call = append([][]byte{nil}, args...)
	}
	db, _ := ring.DatabaseOf(key)
	var stored []byte
	for _, name := range cmd.Keys.Of(call) {
		if db > 0 {
			stored = ring.AppendInDatabase(stored[:0], db, name)
			name = stored
		}
		fn(name)
	}
}
