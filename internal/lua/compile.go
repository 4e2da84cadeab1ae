package lua

import "errors"

// Compile translates a chunk. The name is used in messages as it is, for example "user_script". An error has Lua's
// text, such as "user_script:1: unexpected symbol near '<eof>'".
func Compile(source, name string) (*Proto, error) { return nil, errors.New("not implemented") }

func execute(s *State) { s.fail("not implemented") }
