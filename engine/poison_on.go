//go:build poison

package engine

// poison makes Recycle overwrite the memory that it reclaims.
const poison = true
