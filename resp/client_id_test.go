package resp

import (
	"testing"

	"shoal/ring"
)

func TestClientIDsDifferEvenIfTheNodesIDsEndAlike(t *testing.T) {
	m := &ring.Map{Members: []ring.Member{{ID: 0xffff}, {ID: 0x1_0000}, {ID: 0x1_ffff}, {ID: 0x2_ffff}}}
	seen := map[int64]bool{}
	for _, x := range m.Members {
		var ids clientIDs
		last := int64(0)
		for range 3 {
			id := ids.next(m, x.ID)
			if seen[id] || id <= last {
				t.Fatalf("node %v issues %d after %d; seen: %v", x.ID, id, last, seen)
			}
			seen[id], last = true, id
		}
	}
}

func TestNoticesKeepTheirEncoding(t *testing.T) {
	notices := keysNotice(300, [][]byte{[]byte("a"), {}})
	notices = append(notices, keysNotice(1, nil)...)
	notices = appendNotice(appendNotice(notices, noticeGone, 2), noticeLost, 0)
	if want := "\x00\xac\x02\x02\x01a\x00" + "\x00\x01\x00" + "\x01\x02" + "\x02\x00"; string(notices) != want {
		t.Errorf("got %q, want %q", notices, want)
	}
}
