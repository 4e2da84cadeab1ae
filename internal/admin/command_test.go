package admin

import (
	"strings"
	"testing"
)

// The server checks the number of a command's arguments, but not of those that follow RING PLAN.
func TestAPlanRefusesSurplusArguments(t *testing.T) {
	for command, surplus := range map[string]string{
		"leave n1": "n2", "weight n1 2": "n2", "zone n1 a": "n2", "commit": "n1", "cancel": "n1",
	} {
		o, args := &Operator{}, strings.Fields(command)
		if _, err := o.parseSteps(threeMembers(), args); err != nil {
			t.Errorf("%s: %v", command, err)
		}
		if _, err := o.parseSteps(threeMembers(), append(args, surplus)); err == nil {
			t.Errorf("%s ignores the argument %s", command, surplus)
		}
	}
}
