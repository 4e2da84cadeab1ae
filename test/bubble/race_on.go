//go:build race

package bubble

// raced says whether the build has the race detector.
const raced = true
