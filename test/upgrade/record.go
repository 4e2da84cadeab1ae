package main

import (
	"archive/zip"
	"bytes"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"time"
)

// goldenDataset is what the golden data directories and backups hold.
func goldenDataset(r release, s scenario) *dataset { return newDataset(r, s, 24, 8) }

func goldenName(r release, s scenario) string { return r.commit + "-" + s.name + ".zip" }

// recordDirectories plays a scenario with a release, and writes the data directories that it leaves to a zip file.
func (c cluster) recordDirectories(program string, s scenario, data *dataset, file string) error {
	if err := c.fillAndStop(program, s, data); err != nil {
		return err
	}
	var names []string
	for _, p := range c {
		names = append(names, p.Name)
	}
	return archive(file, os.DirFS(filepath.Dir(c[0].Data)), names...)
}

// backupDir is the directory of the backup in its zip file.
const backupDir = "backup"

// recordBackup fills a cluster with a release, and writes the backup that the same release takes to a zip file.
func (c cluster) recordBackup(program string, s scenario, data *dataset, file string) error {
	if err := c.bootstrap(program, s, data); err != nil {
		return err
	}
	if err := writeAll(c[0].client, data.late); err != nil {
		return err
	}
	destination := filepath.Join(filepath.Dir(c[0].Data), "backups")
	take := exec.Command(program, "backup", destination, "--at", c[0].Addr, "--users", "--verify")
	if out, err := take.CombinedOutput(); err != nil {
		return fmt.Errorf("shoal backup: %w\n%s", err, out)
	}
	taken, err := os.ReadDir(destination)
	if err != nil || len(taken) != 1 {
		return fmt.Errorf("the destination has %d backups (error: %v)", len(taken), err)
	}
	named := filepath.Join(destination, taken[0].Name())
	if err := os.Rename(named, filepath.Join(destination, backupDir)); err != nil {
		return err
	}
	return archive(file, os.DirFS(destination), backupDir)
}

// archive writes directories to a zip file, whose comment is the current time.
func archive(file string, from fs.FS, dirs ...string) error {
	var b bytes.Buffer
	z := zip.NewWriter(&b)
	for _, dir := range dirs {
		err := fs.WalkDir(from, dir, func(path string, entry fs.DirEntry, err error) error {
			switch {
			case err != nil:
				return err
			case entry.IsDir() && entry.Name() == "ballast": // reserved disk space, which a node creates again
				return fs.SkipDir
			case entry.IsDir():
				_, err = z.Create(path + "/")
				return err
			}
			content, err := fs.ReadFile(from, path)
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
