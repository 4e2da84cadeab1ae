// Package progress shows how far a long subcommand has come: as a bar with rate and time left on a terminal, and
// otherwise as a plain line every few seconds.
package progress
