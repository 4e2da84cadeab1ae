// Package process has what the parts of a running node share of their process: the goroutines, with the reason why the
// node must stop, and the two clocks.
package process
