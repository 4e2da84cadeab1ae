package runner

import (
	"shoal/internal/causal"
	"shoal/internal/types"
)

// ErrPanicked is the reply of a command that has panicked.
const ErrPanicked = "ERR the command met a defect in shoal and wrote nothing: please report it, with the log of the " +
	"key's coordinator or leader"

// Unwritten is the error of a page that a command could not load. Its evaluation was discarded.
type Unwritten struct{ error }

func (e Unwritten) Unwrap() error { return e.error }

// contain runs a command and abandons it if it panics. A command changes only its own snapshot, so the node can go on.
// If the node crashed instead, a retrying client would crash the next owner too. A page that cannot be loaded is no
// defect, and is left to the caller's causal.Try.
func contain(panicked func(types.Code, any), code types.Code, run func(), abandon func(errText string)) {
	defer func() {
		cause := recover()
		if cause == nil {
			return
		}
		if fault, ok := cause.(causal.PageFault); ok {
			abandon(fault.Error())
			panic(causal.PageFault{Err: Unwritten{fault.Err}})
		}
		if panicked == nil {
			panic(cause)
		}
		panicked(code, cause)
		abandon(ErrPanicked)
	}()
	run()
}
