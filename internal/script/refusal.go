package script

import "fmt"

// Refusal is an error with Redis's text, which clients receive unchanged.
type Refusal string

func (r Refusal) Error() string { return string(r) }

// Refuse formats a Refusal as fmt.Sprintf does.
func Refuse(format string, args ...any) Refusal { return Refusal(fmt.Sprintf(format, args...)) }
