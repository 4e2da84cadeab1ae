package catalog

import (
	"errors"
	"testing"
	"time"

	"shoal/test/golden"
)

func TestALaterSaveCorrectsAWrongClock(t *testing.T) {
	var a, b Saves
	a.Publish, b.Publish = b.Merge, a.Merge
	err := errors.Join(a.Record(SavedBackup, time.UnixMilli(9e12)), b.Record(SavedBackup, time.UnixMilli(5000)))
	if err != nil {
		t.Fatal(err)
	}
	if a.Last(SavedBackup) != 5000 || a.Last(SavedRDB) != 0 || a.Digest() != b.Digest() {
		t.Errorf("the nodes have %s and %s", a.All(), b.All())
	}
}

func TestSavesAreWrittenAgainAfterADiskFailure(t *testing.T) {
	var kept []byte
	s := Saves{Keep: func([]byte) error { return errors.New("the disk is full") }}
	if err := s.Record(SavedRDB, time.UnixMilli(7)); !errors.As(err, new(UncertainError)) {
		t.Fatalf("got %v", err)
	}
	s.Keep = func(all []byte) error { kept = all; return nil }
	if err := s.Merge([]byte("[]")); err != nil {
		t.Fatal(err)
	}
	for _, form := range golden.Open(t, "testdata/saves.golden").Forms("saves", kept) {
		var loaded Saves
		if err := loaded.Merge(form); err != nil || loaded.Last(SavedRDB) != 7 {
			t.Errorf("%s loads as %s (%v)", form, loaded.All(), err)
		}
	}
}

func TestSavesTolerateAnOlderRelease(t *testing.T) {
	var s Saves
	if s.Digest() != "" {
		t.Error("without saves, the digest differs from an older release's")
	}
	err := errors.Join(s.Record(SavedBackup, time.UnixMilli(1)), s.Merge(nil))
	if missing, listErr := s.MissingFrom(nil); err != nil || listErr != nil || missing != nil {
		t.Errorf("got %s, %v, %v", missing, err, listErr)
	}
}
