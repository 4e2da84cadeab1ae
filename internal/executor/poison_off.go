//go:build !poison

package executor

const poison = false
