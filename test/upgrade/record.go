package main

import (
	"archive/zip"
	"bytes"
	"io/fs"
	"os"
	"path/filepath"
	"time"
)

// goldenDataset is what the golden data directories hold.
func goldenDataset(r release, s scenario) *dataset { return newDataset(r, s, 24, 8) }

func goldenName(r release, s scenario) string { return r.commit + "-" + s.name + ".zip" }

// archive writes the data directories of a stopped cluster to a zip file, whose comment is the current time.
func archive(c cluster, file string) error {
	var b bytes.Buffer
	z := zip.NewWriter(&b)
	for _, p := range c {
		err := fs.WalkDir(os.DirFS(filepath.Dir(p.dir)), p.name, func(path string, entry fs.DirEntry, err error) error {
			switch {
			case err != nil:
				return err
			case entry.IsDir() && entry.Name() == "ballast": // reserved disk space, which a node creates again
				return fs.SkipDir
			case entry.IsDir():
				_, err = z.Create(path + "/")
				return err
			}
			content, err := os.ReadFile(filepath.Join(filepath.Dir(p.dir), path))
			if err != nil {
				return err
			}
			w, err := z.Create(path)
			if err == nil {
				_, err = w.Write(content)
			}
			return err
		})
		if err != nil {
			return err
		}
	}
	if err := z.SetComment(time.Now().UTC().Format(time.RFC3339)); err != nil {
		return err
	}
	if err := z.Close(); err != nil {
		return err
	}
	return os.WriteFile(file, b.Bytes(), 0o644)
}
