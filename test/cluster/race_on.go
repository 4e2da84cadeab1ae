//go:build race

package cluster

// Slowdown is the factor by which tests reduce their load, because the race detector makes everything much slower.
const Slowdown = 8
