package backup

import (
	"strings"
	"testing"
)

func TestEvenShardsAreThoseOfRedisCLI(t *testing.T) {
	for n, want := range map[int]string{
		1: "0-16383", 3: "0-5460 5461-10922 10923-16383", 5: "0-3276 3277-6553 6554-9829 9830-13106 13107-16383",
	} {
		s, err := EvenShards(n)
		must(t, err)
		if got := strings.Join(s.slots, " "); got != want {
			t.Errorf("%d shards have %s, want %s", n, got, want)
		}
	}
	_, err := EvenShards(MaxShards)
	must(t, err)
}

func TestBadShards(t *testing.T) {
	for slots, want := range map[string]string{
		"0-99;101-16383": "slot 100 is in no shard", "0-100;100-16383": "slot 100 is given twice",
		"0-16384": "is not a slot", "9-1": "is not a slot", "-1": "is not a slot", "0-16383;": "is not a slot",
	} {
		_, err := ParseShards(strings.Split(slots, ";"))
		wantError(t, err, want)
	}
}
