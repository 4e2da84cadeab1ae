package resp

import (
	"testing"

	"shoal/internal/acl"
	"shoal/internal/types"
)

// A command that stores must not let a write-only user read its sources, or a read-only user write its destination.
func TestACommandThatStoresReadsOneKeyAndWritesAnother(t *testing.T) {
	for _, cmd := range types.Commands {
		if cmd.Flags&types.Stores == 0 {
			continue
		}
		first, others := accessBy(cmd.Help.KeyFlags), accessBy(cmd.Help.OtherKeyFlags)
		if first == others || first|others != acl.Read|acl.Write {
			t.Errorf("%s has access %v to its first key and %v to the others", cmd.Name, first, others)
		}
	}
}
