//go:build !unix

package node

func cpuSeconds() (user, system float64) { return 0, 0 }
