package main

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/cockroachdb/pebble/v2/vfs"

	"shoal/engine/files"
	"shoal/internal/conf"
	"shoal/resp"
)

// rewriter returns what CONFIG REWRITE does with the configuration file at path. A user may be declared only once in
// that file, the files that it includes and standard input, so those that the others declare are not written. The
// included files may have been edited since the start.
func (s *settings) rewriter(path string) func(changed []resp.InfoField) error {
	return func(changed []resp.InfoField) error {
		now := newSettings()
		_ = now.include(path, byFile, 0) // the next start reports a mistake in the files
		return rewrite(path, withoutUsers(changed, slices.Concat(s.includedUsers, now.includedUsers)))
	}
}

// withoutUsers empties the lines of some users, which removes them from the file.
func withoutUsers(changed []resp.InfoField, users [][]string) []resp.InfoField {
	omitted := map[string]bool{}
	for _, words := range users {
		omitted[words[0]] = true
	}
	changed = slices.Clone(changed)
	for i, c := range changed {
		if name, _, _ := strings.Cut(c.Value, " "); c.Name == "user" && omitted[name] {
			changed[i].Value = ""
		}
	}
	return changed
}

// rewrite changes parameters in the configuration file by replacing the whole file.
func rewrite(path string, changed []resp.InfoField) error {
	text, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	var list []conf.Setting
	for _, c := range changed {
		if isOlderName(c.Name) { // its line would override a later edit of the other name's
			list = append(list, conf.Setting{Name: c.Name, Words: true})
			continue
		}
		list = append(list, conf.Setting{
			Name: c.Name, Value: c.Value, Words: c.Name == "client-output-buffer-limit" || c.Name == "user",
		})
	}
	return replaceFile(vfs.Default, path, conf.Rewrite(string(text), keepDeadline(string(text), list)))
}

// isOlderName reports whether a parameter is Redis's earlier name of another one, with which it always changes.
func isOlderName(name string) bool {
	return name == "lua-time-limit" || strings.Contains(name, "-ziplist-")
}

// keepDeadline adds a deadline directive if a rewrite would replace the timeout line that sets the deadline.
func keepDeadline(text string, changed []conf.Setting) []conf.Setting {
	if !slices.ContainsFunc(changed, func(c conf.Setting) bool { return c.Name == "timeout" }) {
		return changed
	}
	list, _ := conf.Parse(text) // a file that cannot be parsed sets no deadline
	for _, d := range slices.Backward(list) {
		if d.Name == "deadline" {
			break
		}
		if settingOf(d) == "deadline" {
			return append(changed, conf.Setting{Name: "deadline", Value: d.Value()})
		}
	}
	return changed
}

// replaceFile replaces a whole file atomically and durably, and preserves its mode.
func replaceFile(disk vfs.FS, path, text string) error {
	info, err := disk.Stat(path)
	if err != nil {
		return err
	}
	f, err := os.CreateTemp(filepath.Dir(path), filepath.Base(path)+".")
	if err != nil {
		return err
	}
	defer os.Remove(f.Name()) // does nothing after a successful rename
	_, err = f.WriteString(text)
	if err = errors.Join(err, f.Chmod(info.Mode().Perm()), f.Sync(), f.Close()); err != nil {
		return err
	}
	err = disk.Rename(f.Name(), path)
	if err != nil {
		return err
	}
	return files.SyncDir(disk, filepath.Dir(path))
}
