package overlay

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
)

// Sources holds the changed text of files, by absolute path.
type Sources map[string]string

// Add sets the text of a file, which need not exist.
func (s Sources) Add(file, text string) error {
	path, err := filepath.Abs(file)
	if err != nil {
		return err
	}
	s[path] = text
	return nil
}

// Replace changes a piece of a file, after any earlier changes. It fails unless the file has that piece exactly once,
// so a planted bug cannot silently lose its place when the source changes.
func (s Sources) Replace(file, right, wrong string) error {
	path, err := filepath.Abs(file)
	if err != nil {
		return err
	}
	text, changed := s[path]
	if !changed {
		original, err := os.ReadFile(path)
		if err != nil {
			return err
		}
		text = string(original)
	}
	if n := strings.Count(text, right); n != 1 {
		return fmt.Errorf("%s has %q %d times: the planted bug must follow the source", file, right, n)
	}
	s[path] = strings.Replace(text, right, wrong, 1)
	return nil
}

// Write stores the changed files in dir, and returns the flag that makes the go command use them.
func (s Sources) Write(dir string) (flag string, err error) {
	replace := map[string]string{}
	for path, text := range s {
		changed := filepath.Join(dir, fmt.Sprint(len(replace), "-", filepath.Base(path)))
		if err := os.WriteFile(changed, []byte(text), 0o600); err != nil {
			return "", err
		}
		replace[path] = changed
	}
	index, err := json.Marshal(map[string]any{"Replace": replace})
	if err != nil {
		return "", err
	}
	path := filepath.Join(dir, "overlay.json")
	return "-overlay=" + path, os.WriteFile(path, index, 0o600)
}
