// Package admin implements the RING and STRONG commands and their output. An operator can send them to any member. A
// command changes the ring map, on which the members agree at once; partitions then move in the background, and a
// Switcher copies the keys of a database that changes its mode.
package admin
