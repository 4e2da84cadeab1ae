package script

import "fmt"

// Refusal is an error in Redis's words, which clients are told as they are.
type Refusal string

func (r Refusal) Error() string { return string(r) }

// Refuse makes a Refusal as fmt.Sprintf makes a text.
func Refuse(format string, args ...any) Refusal { return Refusal(fmt.Sprintf(format, args...)) }
