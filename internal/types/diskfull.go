package types

// ErrDiskFull is the error of a command that can add data, when too few owners of its key have room for that.
const ErrDiskFull = "MISCONF the disks of this key's owners are full: delete keys, free disk space, or add or " +
	"replace nodes; reads and deletions still work"
