package spool

import (
	"context"
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// open returns a spool whose segments end after 10 bytes.
func open(t *testing.T, dir string, from int64, appended ...string) *Spool {
	t.Helper()
	s, err := Open(dir, from, 40)
	must(t, err)
	t.Cleanup(func() { _ = s.Close() })
	for _, text := range appended {
		must(t, s.Append(t.Context(), []byte(text)))
	}
	return s
}

func expect(t *testing.T, s *Spool, want string) {
	t.Helper()
	if got, err := io.ReadAll(s); err != nil || string(got) != want {
		t.Fatalf("read %q, %v; want %q", got, err, want)
	}
}

func TestOnlySyncedBytesAreRead(t *testing.T) {
	s := open(t, t.TempDir(), 100, "abc")
	expect(t, s, "")
	if end, err := s.Sync(); end != 103 || err != nil {
		t.Fatal(end, err)
	}
	must(t, s.Append(t.Context(), []byte("def")))
	expect(t, s, "abc")
}

func TestReopenAtEveryOffset(t *testing.T) {
	const text = "abcdefghijklmnopqrstuvwxyz"
	dir := t.TempDir()
	open(t, dir, 100, text[:4], text[4:12], text[12:13], text[13:])
	for i := range len(text) + 1 {
		s := open(t, dir, 100+int64(i))
		expect(t, s, text[i:])
		must(t, s.Release(100+int64(i)))
	}
	if left, _ := os.ReadDir(dir); len(left) != 1 {
		t.Errorf("%d segments are left after all were released", len(left))
	}
	for _, from := range []int64{125, 127} {
		if _, err := Open(dir, from, 40); err == nil {
			t.Errorf("the spool opens at %d, which it does not have", from)
		}
	}
}

// stored is a segment as this and all earlier releases write it.
const stored = "\x03\x00\x00\x00\xb7\x3f\x4b\x36abc\x01\x00\x00\x00\x2c\x57\x21\xf4d"

func TestATornTailIsCutOff(t *testing.T) {
	for size := range len(stored) + 1 {
		for _, garbage := range []string{"", strings.Repeat("\x00", 20)} {
			dir := t.TempDir()
			segment := filepath.Join(dir, "00000000000000000007.spool")
			must(t, os.WriteFile(segment, []byte(stored[:size]+garbage), 0o600))
			want := ""
			if size == len(stored) {
				want = "abcd"
			} else if size >= headerSize+3 {
				want = "abc"
			}
			open(t, dir, 7, "!")
			expect(t, open(t, dir, 7), want+"!")
		}
	}
}

func TestCorruptionIsReported(t *testing.T) {
	dir := t.TempDir()
	first := open(t, dir, 0, "0123456789", "abc").path(0)
	intact, err := os.ReadFile(first)
	must(t, err)
	for _, damaged := range []string{"", strings.Replace(string(intact), "5", "x", 1)} {
		must(t, os.WriteFile(first, []byte(damaged), 0o600))
		if _, err := io.ReadAll(open(t, dir, 0)); !errors.Is(err, errBadFrame) {
			t.Errorf("reading %q: got %v", damaged, err)
		}
	}
}

func TestAppendWaitsForTheReader(t *testing.T) {
	s := open(t, t.TempDir(), 0, strings.Repeat("x", 40))
	ended, cancel := context.WithCancel(t.Context())
	cancel()
	if err := s.Append(ended, []byte("y")); !errors.Is(err, context.Canceled) {
		t.Fatalf("appending to a full spool: %v", err)
	}
	appended := make(chan error)
	go func() { appended <- s.Append(t.Context(), []byte("y")) }()
	_, err := s.Sync()
	must(t, err)
	expect(t, s, strings.Repeat("x", 40))
	must(t, <-appended)
}

func FuzzReadFrame(f *testing.F) {
	f.Add(stored)
	f.Fuzz(func(t *testing.T, segment string) {
		if data, err := readFrame(strings.NewReader(segment)); err == nil && !strings.Contains(segment, string(data)) {
			t.Fatalf("read %q", data)
		}
	})
}
