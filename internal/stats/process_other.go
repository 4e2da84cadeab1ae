//go:build !unix

package stats

func cpuSeconds() (user, system float64) { return 0, 0 }
