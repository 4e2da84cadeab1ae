package costs

import (
	"cmp"
	"flag"
	"fmt"
	"os"
	"regexp"
	"slices"
	"testing"
)

var (
	instructions = flag.Bool("instructions", false, "also count instructions, with valgrind")
	update       = flag.Bool("update", false, "record the figures in "+recordFile)
	only         = flag.String("only", "", "measure only what matches this `expression`, such as 'strong SET 16'")
	counted      = flag.Bool("counted", false, "only run the measurements; -instructions sets this under valgrind")
)

const recordFile = "testdata/costs.txt"

func TestCosts(t *testing.T) {
	selected := selectMeasurements(t)
	measured := map[string]figures{}
	for _, m := range selected {
		measured[m.String()] = m.measure(t)
	}
	if *counted {
		return
	}
	if *instructions {
		for i, count := range countInstructions(t, selected) {
			f := measured[selected[i].String()]
			f.instructions = count
			measured[selected[i].String()] = f
		}
	}
	recorded := readRecord(t)
	fmt.Print("Per operation, on three nodes together. Recorded figures that differ are in parentheses.\n",
		formatTable(selected, func(m measurement, c column) string {
			return c.beside(measured[m.String()], recorded[m.String()])
		}))
	if *update {
		writeRecord(t, recorded, measured)
		return
	}
	for _, m := range selected {
		for _, c := range columns {
			if now, was := measured[m.String()], recorded[m.String()]; !c.holds(now, was) {
				t.Errorf("%v: %s %s instead of %s", m, c.text(now), c.name, c.text(was))
			}
		}
	}
	if t.Failed() {
		t.Log("if that is intended, run: go test ./test/costs -v -update")
	}
}

func selectMeasurements(t *testing.T) []measurement {
	pattern, err := regexp.Compile(*only)
	if err != nil {
		t.Fatal(err)
	}
	selected := slices.DeleteFunc(measurements(), func(m measurement) bool { return !pattern.MatchString(m.String()) })
	if len(selected) == 0 {
		t.Fatalf("-only %s matches none of %v", *only, measurements())
	}
	return selected
}

func readRecord(t *testing.T) map[string]figures {
	text, err := os.ReadFile(recordFile)
	if err != nil {
		t.Fatal(err)
	}
	return parseTable(string(text))
}

// writeRecord replaces the recorded figures that were measured.
func writeRecord(t *testing.T, recorded, measured map[string]figures) {
	text := formatTable(measurements(), func(m measurement, c column) string {
		f := cmp.Or(measured[m.String()], recorded[m.String()])
		f.instructions = cmp.Or(f.instructions, recorded[m.String()].instructions)
		return c.text(f)
	})
	if err := os.WriteFile(recordFile, []byte(text), 0o644); err != nil {
		t.Fatal(err)
	}
}
