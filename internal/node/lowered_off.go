//go:build !lowered

package node

import "shoal/internal/member"

// These functions change nothing without the build tag lowered.

func (*Options) lowerThresholds() {}

func withLoweredThresholds(c member.Config) member.Config { return c }
