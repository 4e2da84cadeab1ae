package resptest

import "strings"

// InfoField returns the value of a field in a reply to INFO, or "" if it has none.
func InfoField(info, name string) string {
	for line := range strings.Lines(info) {
		if value, ok := strings.CutPrefix(line, name+":"); ok {
			return strings.TrimSpace(value)
		}
	}
	return ""
}
