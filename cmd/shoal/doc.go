// Command shoal runs nodes: `shoal dev` runs a whole cluster in one process, and `shoal serve` runs one node of a real
// cluster. It contains flags, the real disk and network, and signal handling, but no database logic.
package main
