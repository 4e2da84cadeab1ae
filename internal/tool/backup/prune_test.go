package backup

import (
	"os"
	"slices"
	"testing"
	"time"

	"shoal/internal/snapshot"
)

func TestPruneSelectsBackups(t *testing.T) {
	now := time.Date(2030, 1, 20, 0, 0, 0, 0, time.UTC)
	var all []Listed
	var want []string
	const hour, day = time.Hour, 24 * time.Hour
	for _, x := range []struct {
		age     time.Duration
		kind    string
		removed bool
	}{
		{-hour, "good", false}, {0, "good", false}, {hour, "incomplete", false}, {2 * hour, "partial", false},
		{3 * hour, "behind", false},
		{day, "foreign", false}, {2 * day, "incomplete", true}, {3 * day, "good", false}, {4 * day, "good", true},
		{5 * day, "partial", true}, {6 * day, "foreign", false}, {7 * day, "unreadable", false},
	} {
		l := Listed{Name: now.Add(-x.age).Format(nameLayout)}
		m := &Manifest{Began: now.Add(-x.age), Partitions: []Partition{{}}}
		m.Partitions[0].Partial = x.kind == "partial"
		m.Partitions[0].BehindSite = x.kind == "behind"
		switch x.kind {
		case "foreign":
			m.Cluster = snapshot.Cluster{ID: "other"}
			fallthrough
		case "good", "partial", "behind":
			l.Backup = &Backup{Manifest: m, dir: l.Name}
		case "unreadable":
			l.Err = errChecksum
		}
		all = append(all, l)
		if x.removed {
			want = append(want, l.Name)
		}
	}
	if got, _ := expendable(all, all[1].Backup, 2); !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestBackupsBehindOtherSitesDisplaceOnlyEachOther(t *testing.T) {
	var all []Listed
	behind, partial := snapshot.Header{BehindSite: true}, snapshot.Header{BehindSite: true, Partial: true}
	for i, h := range []snapshot.Header{behind, behind, {}, behind, partial, {}, {}} {
		m := &Manifest{Began: time.Date(2030, 1, 20-i, 0, 0, 0, 0, time.UTC), Partitions: []Partition{{Header: h}}}
		name := m.Began.Format(nameLayout)
		all = append(all, Listed{Name: name, Backup: &Backup{Manifest: m, dir: name}})
	}
	want := []string{all[3].Name}
	if got, _ := expendable(all, all[0].Backup, 2); !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

// weeklyBackups lists good backups with these numbers of keys, newest first.
func weeklyBackups(keys ...int64) (all []Listed) {
	for i, n := range keys {
		began := time.Date(2030, 6, 1-7*i, 0, 0, 0, 0, time.UTC)
		m := &Manifest{Began: began, Partitions: []Partition{{Keys: map[int]int64{0: n}}}}
		name := began.Format(nameLayout)
		all = append(all, Listed{Name: name, Backup: &Backup{Manifest: m, dir: name}})
	}
	return all
}

func TestARecentBackupOutlastsMuchSmallerOnes(t *testing.T) {
	all := weeklyBackups(10, 20, 21, 42, 1000, 5000) // the last is five weeks old
	removed, larger := expendable(all, all[0].Backup, 1)
	if !slices.Equal(removed, []string{all[1].Name, all[3].Name, all[5].Name}) ||
		!slices.Equal(larger, []string{all[2].Name, all[4].Name}) {
		t.Errorf("%v are removed, and %v are spared", removed, larger)
	}
}

func TestEmptyBackupsDisplaceNoneThatHasKeys(t *testing.T) {
	all := weeklyBackups(1, 0, 0, 1000, 0, 900)
	want := []string{all[4].Name, all[5].Name}
	if got, _ := expendable(all, all[0].Backup, 2); !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestPruneRemovesOnlyItsOwnFiles(t *testing.T) {
	b := newFakeCluster(t).newBackup()
	const plain, annotated = "2001-01-01T00-00-00.000Z", "2002-01-01T00-00-00.000Z"
	for _, name := range []string{plain, annotated, "by-hand"} {
		must(t, os.CopyFS(b.store.Locate(name), os.DirFS(b.String())))
	}
	must(t, os.WriteFile(b.store.Locate(annotated+"/notes.txt"), nil, 0o600))
	must(t, os.WriteFile(b.store.Locate(plain+"/partition-00001.zst.123.tmp"), nil, 0o600))
	_, err := b.Prune(t.Context(), 1)
	must(t, err)
	names, _ := b.store.List(t.Context(), "")
	files, _ := b.store.List(t.Context(), annotated)
	if !slices.Equal(names, []string{annotated, b.dir, "by-hand"}) || !slices.Equal(files, []string{"notes.txt"}) {
		t.Errorf("left %v, and %v in the annotated backup", names, files)
	}
}
