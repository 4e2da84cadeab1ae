package arch

import (
	"io/fs"
	"os"
	"path"
	"regexp"
	"strings"
	"testing"
)

var (
	link    = regexp.MustCompile(`\]\(([^)#:\s]*)(?:#([^)\s]+))?\)`)
	heading = regexp.MustCompile(`(?m)^#+ (.+)$`)
	noSlug  = regexp.MustCompile(`[^\p{L}\p{N} _-]`)
)

// anchors are the names under which a document's headings can be linked to, as GitHub makes them.
func anchors(text []byte) map[string]bool {
	names := map[string]bool{}
	for _, m := range heading.FindAllSubmatch(text, -1) {
		names[strings.ReplaceAll(noSlug.ReplaceAllString(strings.ToLower(string(m[1])), ""), " ", "-")] = true
	}
	return names
}

// TestLinksLeadSomewhere checks that each relative link in a Markdown file names an existing file and heading.
func TestLinksLeadSomewhere(t *testing.T) {
	repo, links := os.DirFS("../.."), 0
	err := fs.WalkDir(repo, ".", func(file string, d fs.DirEntry, err error) error {
		if err != nil || path.Ext(file) != ".md" {
			return err
		}
		text, err := fs.ReadFile(repo, file)
		if err != nil {
			return err
		}
		for _, m := range link.FindAllSubmatch(text, -1) {
			to, anchor := file, string(m[2])
			if len(m[1]) > 0 {
				to = path.Join(path.Dir(file), string(m[1]))
			}
			links++
			if _, err := fs.Stat(repo, to); err != nil {
				t.Errorf("%s: the link %s leads nowhere", file, m[1])
				continue
			}
			if anchor == "" {
				continue
			}
			target, err := fs.ReadFile(repo, to)
			if err != nil {
				return err
			}
			if !anchors(target)[anchor] {
				t.Errorf("%s: %s has no heading for #%s", file, to, anchor)
			}
		}
		return nil
	})
	if err != nil || links < 50 {
		t.Errorf("%d links looked at: %v", links, err)
	}
}
