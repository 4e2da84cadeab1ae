//go:build linux

package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func writePage(t *testing.T, text string) (path string, read func() string) {
	t.Helper()
	path = filepath.Join(t.TempDir(), "page.md")
	if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
		t.Fatal(err)
	}
	return path, func() string {
		text, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		return string(text)
	}
}

func TestUpdatePageReplacesOnlyTheBlock(t *testing.T) {
	const before, after = "intro\n<!-- begin bench: b SET plain -->\n", "<!-- end bench -->\nrest\n"
	path, read := writePage(t, before+"stale\n"+after)
	r := measured(t, "headline", 3)
	if err := r.updatePage(path); err != nil {
		t.Fatal(err)
	}
	page := read()
	if !strings.HasPrefix(page, before) || !strings.HasSuffix(page, after) || strings.Contains(page, "stale") ||
		strings.Count(page, "| plain") != 1 || !strings.Contains(page, "| 45.0 ") ||
		!strings.Contains(page, "| 3.0 [3.0-3.0] ") {
		t.Errorf("unexpected page:\n%s", page)
	}
	if err := r.updatePage(path); err != nil || read() != page {
		t.Errorf("a second update changed the page (%v):\n%s", err, read())
	}
}

func TestUnusablePagesAreRefused(t *testing.T) {
	for _, text := range []string{"no block\n", "<!-- begin bench: ( -->\n<!-- end bench -->\n"} {
		if path, _ := writePage(t, text); checkPage(path) == nil {
			t.Errorf("accepted %q", text)
		}
	}
	const text = "<!-- begin bench: XADD -->\nold\n<!-- end bench -->\n"
	path, read := writePage(t, text)
	if err := measured(t, "headline", 3).updatePage(path); err == nil || read() != text {
		t.Errorf("a block without measurements: error %v, page %q", err, read())
	}
}

func TestHeadlineSuiteFillsTheManual(t *testing.T) {
	for _, name := range []string{"../../README.md", "../../docs/performance.md"} {
		text, err := os.ReadFile(name)
		if err != nil {
			t.Fatal(err)
		}
		path, _ := writePage(t, string(text))
		if err := checkPage(path); err != nil {
			t.Errorf("%s: %v", name, err)
		}
		if err := measured(t, "headline", 3).updatePage(path); err != nil {
			t.Errorf("%s: %v", name, err)
		}
	}
}
