package main

import (
	"errors"
	"os"
	"path/filepath"
	"slices"

	"shoal/internal/conf"
	"shoal/resp"
)

// rewrite changes parameters in the configuration file by replacing the whole file.
func rewrite(path string, changed []resp.InfoField) error {
	text, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	var list []conf.Setting
	for _, c := range changed {
		list = append(list, conf.Setting{
			Name: c.Name, Value: c.Value, Words: c.Name == "client-output-buffer-limit" || c.Name == "user",
		})
	}
	return replaceFile(path, conf.Rewrite(string(text), keepDeadline(string(text), list)))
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

// replaceFile replaces a whole file and preserves its mode.
func replaceFile(path, text string) error {
	info, err := os.Stat(path)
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
	return os.Rename(f.Name(), path)
}
