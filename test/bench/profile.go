//go:build linux

package main

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"
)

// profile begins a CPU profile of each node of a cluster, if profiles are wanted and it has any. The function that it
// returns waits until they are written: to SYSTEM-...-OPERATION-...-NODE.pprof, of which the last try stays.
func (b *bench) profile(c *cluster, label string) (end func() error) {
	if !c.profiled {
		return func() error { return nil }
	}
	name := strings.NewReplacer(" ", "-", ",", "", "/", "-").Replace(c.name + " " + label)
	errs := make([]error, len(c.Processes))
	var all sync.WaitGroup
	for i, p := range c.Processes {
		all.Go(func() {
			url := fmt.Sprintf("http://%s/debug/pprof/profile?seconds=%d", p.HTTP, max(1, int(b.seconds.Seconds())))
			errs[i] = download(url, filepath.Join(b.profiles, name+"-"+p.Name+".pprof"))
		})
	}
	return func() error {
		all.Wait()
		return errors.Join(errs...)
	}
}

func download(url, path string) error {
	r, err := http.Get(url)
	if err != nil {
		return err
	}
	defer func() { _ = r.Body.Close() }()
	if r.StatusCode != http.StatusOK {
		return fmt.Errorf("%s: %s", url, r.Status)
	}
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		return err
	}
	f, err := os.Create(path)
	if err != nil {
		return err
	}
	_, err = io.Copy(f, r.Body)
	return errors.Join(err, f.Close())
}
