package backup

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"github.com/klauspost/compress/zstd"

	"shoal/internal/snapshot"
	"shoal/internal/tool/backup/store"
)

// goldenDir is a backup in format 1, with a key of each type. It must never be written again.
const goldenDir = "testdata/format1"

func TestFormat1StaysReadable(t *testing.T) {
	b, err := Open(t.Context(), store.Directory(goldenDir))
	must(t, err)
	must(t, b.Verify(t.Context(), io.Discard))
	saved, err := b.readCatalog(t.Context())
	must(t, err)
	x, err := b.Export(t.Context(), filepath.Join(t.TempDir(), "dump.rdb"), ExportOptions{Progress: io.Discard})
	must(t, err)
	got := fmt.Sprintf("%d keys, %d siblings, %d with field TTLs, library %s, user %s",
		x.Keys, x.Siblings, x.FieldTTLs, saved.Libraries[0].Name, saved.Users[0].Name)
	if want := "10 keys, 1 siblings, 1 with field TTLs, library lib, user app"; got != want {
		t.Errorf("the backup has %s, want %s", got, want)
	}
	var today bytes.Buffer
	must(t, b.encode(&today))
	if kept := readFile(t, filepath.Join(goldenDir, manifestFile)); !bytes.Equal(today.Bytes(), kept) {
		t.Errorf("the manifest is written in a new form:\n%s", &today)
	}
}

func TestEveryChangeOfAFileIsNoticed(t *testing.T) {
	b := newFakeCluster(t).newBackup()
	for _, file := range []string{manifestFile, catalogFile, partitionFile(0), partitionFile(1)} {
		name := filepath.Join(b.String(), file)
		original := readFile(t, name)
		changes := [][]byte{append(bytes.Clone(original), 1)}
		for i := 0; i < len(original)-1; i += 1 + len(original)/50 {
			flipped := bytes.Clone(original)
			flipped[i] ^= 0x80
			changes = append(changes, flipped, original[:i])
		}
		for _, changed := range changes {
			must(t, os.WriteFile(name, changed, 0o600))
			opened, err := Open(t.Context(), b.store)
			if err == nil {
				err = opened.Verify(t.Context(), io.Discard)
			}
			if !IsCorrupt(err) {
				t.Fatalf("%s as %q: %v", file, changed, err)
			}
		}
		must(t, os.WriteFile(name, original, 0o600))
	}
}

// described returns a partition that has the right checksum for a file.
func described(file []byte, rawBytes int) Partition {
	return Partition{File: File{int64(len(file)), int64(rawBytes), checksum(file)}, Keys: map[int]int64{0: 1}}
}

func compressed(t testing.TB, content []byte, window int) []byte {
	var file bytes.Buffer
	w, err := zstd.NewWriter(&file, zstd.WithWindowSize(window), zstd.WithEncoderLevel(zstd.SpeedFastest))
	must(t, err)
	_, err = w.Write(content)
	must(t, err)
	must(t, w.Close())
	return file.Bytes()
}

func TestOversizedFilesAreRefusedWithLittleMemory(t *testing.T) {
	longKey := binary.AppendUvarint([]byte{0}, 1<<30)
	bomb := append(bytes.Clone(longKey), make([]byte, 32<<20)...)
	for name, x := range map[string]struct {
		file     []byte
		rawBytes int
	}{
		"a length beyond the file":        {compressed(t, longKey, window), len(longKey)},
		"a length beyond any key":         {compressed(t, binary.AppendUvarint([]byte{0}, 1<<60), window), 10},
		"more content than the manifest":  {compressed(t, bomb, window), 100},
		"a window that takes much memory": {compressed(t, bomb, 32<<20), len(bomb)},
	} {
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		p := described(x.file, x.rawBytes)
		err := p.read(bytes.NewReader(x.file), name, func(snapshot.Entry) error { return nil })
		runtime.ReadMemStats(&after)
		if allocated := after.TotalAlloc - before.TotalAlloc; !IsCorrupt(err) || allocated > 8<<20 {
			t.Errorf("%s: %v, after allocating %d bytes", name, err, allocated)
		}
	}
}

func FuzzPartitionFile(f *testing.F) {
	entry := stringEntry(0, "key", strings.Repeat("value", 20)).Append(nil)
	f.Add(compressed(f, entry, window), uint16(len(entry)))
	f.Add(readFile(f, filepath.Join(goldenDir, partitionFile(0))), uint16(200))
	f.Fuzz(func(t *testing.T, file []byte, rawBytes uint16) {
		size := 0
		err := described(file, int(rawBytes)).read(bytes.NewReader(file), "file", func(e snapshot.Entry) error {
			size += len(e.Append(nil))
			return nil
		})
		if size > int(rawBytes) || err != nil && !IsCorrupt(err) {
			t.Errorf("read %d of at most %d bytes: %v", size, rawBytes, err)
		}
	})
}

// FuzzManifest gives each manifest the right checksum, so that the checks of its content are reached.
func FuzzManifest(f *testing.F) {
	_, body, _ := bytes.Cut(readFile(f, filepath.Join(goldenDir, manifestFile)), []byte(`"backup":`))
	f.Add(bytes.TrimSuffix(bytes.Join(bytes.Fields(body), nil), []byte("}")))
	f.Fuzz(func(t *testing.T, body []byte) {
		m, err := decodeManifest(fmt.Appendf(nil, `{"format":1,"sha256":%q,"backup":%s}`, checksum(body), body))
		if err == nil && (m.Keys() < 0 || m.Bytes() < 0 || len(m.Partitions) != m.Cluster.Partitions) {
			t.Errorf("accepted %+v", m)
		}
	})
}
