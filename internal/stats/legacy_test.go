package stats

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"

	"shoal/resp"
)

// distinctStatus gives each number that has an older name a value of its own.
func distinctStatus() *Status {
	s := aStatus()
	s.ClockOff, s.DiskBytes, s.CompareDue = true, 101, 102
	s.Coord.ReadRepairs, s.Coord.TwoValues, s.Coord.Conflicts, s.Coord.SloppyWrites = 103, 104, 105, 106
	s.Sync.Syncs, s.Sync.KeysTaken = 107, 108
	s.Compare.Exchanges, s.Compare.Rows, s.Compare.Differed = 109, 110, 111
	return s
}

func TestOlderMetricsEqualTheirCurrentNames(t *testing.T) {
	s := distinctStatus()
	for _, old := range legacyMetrics {
		i := slices.IndexFunc(table, func(x metric) bool {
			return strings.Contains(old.desc.String(), "Older name of "+x.metricName()+".")
		})
		if i < 0 {
			t.Fatalf("%v names no current metric", old.desc)
		}
		current := &table[i]
		value, _ := current.value(s)
		if old.read(s) != current.metricValue(value) || old.kind != current.metricType() || value == 0 {
			t.Errorf("%v is %v, but %s is %v", old.desc, old.read(s), current.name, value)
		}
	}
}

func TestOlderInfoFieldsAndStatusKeys(t *testing.T) {
	s := distinctStatus()
	got := append(legacyInfo("stats", s, nil), legacyInfo("repair", s, nil)...)
	if want := []resp.InfoField{
		{Name: "read_repairs", Value: "103"}, {Name: "keys_pulled", Value: "108"},
		{Name: "conflicts_seen", Value: "105"}, {Name: "sloppy_writes", Value: "106"},
	}; !slices.Equal(got, want) {
		t.Errorf("%v, want %v", got, want)
	}
	raw, err := json.Marshal(Document(s))
	for _, want := range []string{
		`"ClockOff":true`, `"DiskBytes":101`, `"KeysTaken":108`, `"CompareAgeMs":2500`,
		`"HintsFor":[{"Name":"c","Rejected":0,"Replayed":6,"Waiting":5}]`,
	} {
		if err != nil || !strings.Contains(string(raw), want) {
			t.Errorf("/status.json lacks %s (%v)", want, err)
		}
	}
}
