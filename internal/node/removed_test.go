package node

import (
	"errors"
	"testing"

	"shoal/internal/member"
	"shoal/ring"
)

func TestRemovedRecognisesWhatPeersSendAsText(t *testing.T) {
	was := ring.Member{ID: 1, Name: "a"}
	forgotten := &ring.Map{Members: []ring.Member{{ID: 2, Name: "b"}}}
	replaced := &ring.Map{Members: []ring.Member{{ID: 2, Name: "a"}}}
	for _, m := range []*ring.Map{forgotten, replaced} {
		if cause := errors.New(member.RemovalError(m, was).Error()); !Removed(cause) {
			t.Errorf("not recognised: %v", cause)
		}
	}
	for _, cause := range []error{nil, ErrReset, ErrForced} {
		if Removed(cause) {
			t.Errorf("taken for a removal: %v", cause)
		}
	}
}
