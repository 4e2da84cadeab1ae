// Package admin implements the RING commands and their output. An operator can send them to any member. A command
// changes the target layout, on which the members agree at once; the partitions then move in the background.
package admin
