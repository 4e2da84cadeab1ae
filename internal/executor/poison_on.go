//go:build poison

package executor

// poison overwrites the received frames at the end of each tick, so that tests catch code that still uses them.
const poison = true
