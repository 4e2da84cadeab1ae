//go:build !race

package cluster

// slowdown is the factor by which tests reduce their load.
const slowdown = 1
