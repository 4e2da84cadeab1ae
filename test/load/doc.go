// Command load is the helper of run.sh, which crashes a real cluster while it holds a real data set. load builds the
// data set from Debian's package index, writes it while nodes are killed, records every reply, and reads everything
// back from each node.
//
// It does not start, kill or configure nodes (run.sh does), and it does not measure speed.
package main
