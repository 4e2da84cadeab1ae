// Package overlay plants bugs by showing the compiler changed source files, through the go command's -overlay flag.
// The files of the repository stay as they are.
package overlay
