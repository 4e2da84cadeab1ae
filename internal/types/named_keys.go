package types

import "shoal/ring"

// KeyUse receives a stored key, which is valid only during the call, and the command that runs on it. For a key of a
// multi-key command, code is 0.
type KeyUse func(key []byte, code Code, args [][]byte)

// NamedKeys calls fn with the stored keys that an operation names, some perhaps more than once. A script or SORT may
// compute further keys. The operation may be malformed.
func NamedKeys(code Code, key []byte, args [][]byte, fn KeyUse) {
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
func commandKeys(code Code, key []byte, args [][]byte, fn KeyUse) {
	cmd := code.Command()
	if cmd == nil || cmd.Across == nil {
		fn(key, code, args)
		return
	}
	fn(key, 0, nil)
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
		fn(name, 0, nil)
	}
}
