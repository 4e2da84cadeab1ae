package webconsole

import (
	"crypto/sha256"
	"fmt"
	"io/fs"
	"regexp"
	"strings"
	"testing"
	"unicode/utf8"
)

const libraries = "static/third_party/"

// eachStaticFile visits the embedded files.
func eachStaticFile(t *testing.T, visit func(name, text string)) {
	t.Helper()
	err := fs.WalkDir(static, "static", func(name string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		text, err := static.ReadFile(name)
		visit(name, string(text))
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
}

func TestLibrariesAreUnmodified(t *testing.T) {
	want, err := static.ReadFile(libraries + "SHA256SUMS")
	if err != nil {
		t.Fatal(err)
	}
	var got strings.Builder
	eachStaticFile(t, func(name, text string) {
		if name, ok := strings.CutPrefix(name, libraries); ok && strings.Contains(name, "/") {
			fmt.Fprintf(&got, "%x  %s\n", sha256.Sum256([]byte(text)), name)
		}
	})
	if got.String() != string(want) {
		t.Errorf("the libraries have the hashes\n%swant\n%s", &got, want)
	}
}

// Keys and values are untrusted, so no page may turn a string into markup.
func TestPagesFollowTheConventions(t *testing.T) {
	markup := regexp.MustCompile(`(?i)(inner|outer|insertAdjacent)HTML|document\.write`)
	eachStaticFile(t, func(name, text string) {
		if strings.HasPrefix(name, libraries) {
			return
		}
		for i, line := range strings.Split(text, "\n") {
			if utf8.RuneCountInString(line) > 120 {
				t.Errorf("%s:%d is wider than 120 columns", name, i+1)
			}
			if found := markup.FindString(line); found != "" {
				t.Errorf("%s:%d uses %s", name, i+1, found)
			}
		}
	})
}
