//go:build !linux

package main

// raiseFileLimit cannot determine the open file limit on this system. Go has already raised it as far as permitted.
func raiseFileLimit(need int64) int64 { return need }
