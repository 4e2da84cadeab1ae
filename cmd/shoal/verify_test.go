package main

import (
	"errors"
	"slices"
	"strings"
	"testing"
)

func TestVerifyRefusesBadFlagsBeforeItStartsAnything(t *testing.T) {
	for flag, want := range map[string]string{
		"--duration=0s": "want more than 0s", "--duration=2h": "at most 1h", "--seed=-1": "--seed",
		"--threads=4,3": "want 1, 2, 4, 8, 16 or auto", "--threads=4,": "want 1, 2, 4, 8, 16 or auto",
		"--against=": "path of a redis-server", "--against=" + t.TempDir(): "path of a redis-server",
	} {
		root := shoal()
		root.SetArgs([]string{"verify", flag})
		if err := root.Execute(); !errors.As(err, new(usageError)) || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want a usage error with %q", flag, err, want)
		}
	}
}

func TestVerifyKeepsARealNodesSettingsFromItsNodes(t *testing.T) {
	got := withoutNodeSettings([]string{"SHOAL_STRICT=yes", "TZ=UTC", "NOTIFY_SOCKET=notify"})
	if !slices.Equal(got, []string{"TZ=UTC"}) || withoutNodeSettings(nil) == nil {
		t.Errorf("got %q", got)
	}
}
