package refusal

import "strings"

// KeyTooLarge reports whether a write was refused because its key would exceed the cluster's limit of one key.
func KeyTooLarge(err error) bool {
	return err != nil && strings.Contains(err.Error(), "the values of the key would total")
}
