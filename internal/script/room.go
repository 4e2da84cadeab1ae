package script

import "shoal/internal/types"

// Shortage is why a slot has no room for more data.
type Shortage uint8

// With ShortOfMemory and ShortOfDisk, Redis's rule for maxmemory applies: a script that has written, or has the flag
// allow-oom, may add data.
const (
	NoShortage Shortage = iota
	ShortOfMemory
	ShortOfDisk
	// OutOfDisk means that such scripts have used up the part of the reserve that is not needed for deletions. A script
	// that adds data is ended, and none of its writes is applied.
	OutOfDisk
)

// commandError is the error of a command that adds data.
func (s Shortage) commandError() string {
	if s == ShortOfMemory {
		return "OOM command not allowed when used memory > 'maxmemory'."
	}
	return types.ErrDiskFull
}

// scriptError returns the error of a script whose flags forbid it to run, or "".
func (s Shortage) scriptError(f Flags) string {
	if s == NoShortage || f&(AllowOOM|NoWrites|Compat) != 0 {
		return ""
	}
	return s.commandError()
}

// forFlags returns the shortage that the commands of a script are subject to.
func (s Shortage) forFlags(f Flags) Shortage {
	if s != OutOfDisk && f&AllowOOM != 0 {
		return NoShortage
	}
	return s
}
