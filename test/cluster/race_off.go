//go:build !race

package cluster

// Slowdown is the factor by which tests reduce their load.
const Slowdown = 1
