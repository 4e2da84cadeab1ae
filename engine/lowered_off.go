//go:build !lowered

package engine

// lowerThresholds does nothing without the build tag lowered.
func (*Options) lowerThresholds() {}
