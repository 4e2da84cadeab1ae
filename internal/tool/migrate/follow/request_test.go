package follow

import (
	"fmt"
	"io"
	"strings"
	"testing"
)

func TestTheFreezeIsToBeLiftedOnlyIfThatLosesNothing(t *testing.T) {
	const lift, keep = "restore " + freezeSetting, "Keep the source frozen"
	for _, c := range []struct {
		state state
		want  string
	}{
		{state{Phase: following}, lift},
		{state{Phase: verified}, keep},
		{state{Phase: verified, Broken: "the source has taken a write"}, lift},
		{state{Phase: finished}, "<nil>"},
	} {
		if got := fmt.Sprint(reportCutover(c.state, io.Discard)); !strings.Contains(got, c.want) {
			t.Errorf("%+v: got %q, want %q", c.state, got, c.want)
		}
	}
}
