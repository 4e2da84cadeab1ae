package lua

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// program is a chunk and what Redis 7.0.15 makes of it: its results, or "error: " and the message.
type program struct{ source, want string }

// readPrograms reads a file in which each chunk is followed by a line that starts with "--> " and an empty line.
func readPrograms(t testing.TB, path string) (programs []program) {
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	for entry := range strings.SplitSeq(strings.TrimSuffix(string(text), "\n"), "\n\n") {
		source, want, ok := strings.Cut(entry, "\n-->")
		if !ok {
			t.Fatalf("%s: no result for %s", path, entry)
		}
		programs = append(programs, program{source, strings.TrimPrefix(want, " ")})
	}
	return programs
}

func programFiles(t testing.TB) []string {
	paths, err := filepath.Glob("testdata/*.txt")
	if len(paths) == 0 {
		t.Fatal("no programs found", err)
	}
	return paths
}

func TestPrograms(t *testing.T) {
	s := newTestState()
	for _, path := range programFiles(t) {
		t.Run(filepath.Base(path), func(t *testing.T) {
			for _, p := range readPrograms(t, path) {
				expect(t, s, p.source, testLimits, p.want)
			}
		})
	}
}

// A census clears the unused part of each stack. It must be harmless wherever a program allocates.
func TestProgramsSurviveFrequentCensuses(t *testing.T) {
	s := newTestState()
	for _, path := range programFiles(t) {
		for _, p := range readPrograms(t, path) {
			censuses := s.censuses
			// Poll leaves no fuel, so it runs at every step, and it schedules a census for the next allocation.
			limits := testLimits
			limits.Steps, limits.Poll = 0, func() error {
				s.limits.Steps = s.Steps()
				if s.censuses-censuses < 100 {
					s.censusAt = 0
				} else {
					s.limits.Steps += testLimits.Steps
				}
				return nil
			}
			expect(t, s, p.source, limits, p.want)
		}
	}
	if s.censuses < 500 {
		t.Errorf("only %d censuses", s.censuses)
	}
}
