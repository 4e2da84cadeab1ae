//go:build race

package cluster

// slowdown is the factor by which tests reduce their load, because the race detector makes everything much slower.
const slowdown = 8
