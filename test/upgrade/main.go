package main

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/redis/go-redis/v9/logging"
	"github.com/spf13/pflag"
)

type options struct {
	releases, next, out, only string
	port, keys                int
}

func main() {
	logging.Disable() // go-redis reports every connection to a stopped node
	if err := run(); err != nil {
		fmt.Fprintln(os.Stderr, "upgrade:", err)
		os.Exit(1)
	}
}

func run() error {
	var o options
	pflag.StringVar(&o.releases, "releases", "", "directory with the program of each release, as shoal-COMMIT")
	pflag.StringVar(&o.next, "new", "", "rehearse: the program to upgrade to")
	pflag.StringVar(&o.out, "out", "", "record: directory for the golden data directories and backups")
	pflag.StringVar(&o.only, "only", "", "run only the cases whose name contains this, such as d751565/three")
	pflag.IntVar(&o.port, "port", goldenPort, "rehearse: first client port; +10 is for HTTP and +10000 for peers")
	pflag.IntVar(&o.keys, "keys", 2000, "rehearse: keys of each of three kinds; one kind has values of 8 KiB")
	pflag.Parse()
	switch {
	case pflag.NArg() == 1 && pflag.Arg(0) == "rehearse" && o.releases != "" && o.next != "" && o.keys >= 4:
		return o.runCases(o.rehearsals())
	case pflag.NArg() == 1 && pflag.Arg(0) == "record" && o.releases != "" && o.out != "":
		o.port = goldenPort
		return o.runCases(o.recordings())
	}
	return errors.New("want: rehearse --releases DIR --new PROGRAM [--keys 4 or more], " +
		"or record --releases DIR --out DIR")
}

// testCase is one cluster of a release and what is done with it.
type testCase struct {
	release  release
	scenario scenario
	run      func(cluster) error
}

func (o options) program(r release) string { return filepath.Join(o.releases, "shoal-"+r.commit) }

func (o options) rehearsals() (cases []testCase) {
	for _, r := range releases {
		data := func(s scenario) *dataset { return newDataset(r, s, o.keys, 8<<10) }
		for _, s := range r.scenarios() {
			cases = append(cases, testCase{r, s, func(c cluster) error {
				return upgradeStopped(c, s, data(s), o.program(r), o.next)
			}})
		}
		for _, s := range r.rollingScenarios() {
			cases = append(cases, testCase{r, s, func(c cluster) error {
				return rollingUpgrade{c, r, s, data(s)}.run(o.program(r), o.next)
			}})
		}
	}
	return cases
}

func (o options) recordings() (cases []testCase) {
	for _, r := range releases {
		for _, s := range r.scenarios() {
			cases = append(cases, testCase{r, s, func(c cluster) error {
				return c.recordDirectories(o.program(r), s, goldenDataset(r, s), filepath.Join(o.out, goldenName(r, s)))
			}})
		}
		for _, s := range r.backupScenarios() {
			cases = append(cases, testCase{r, s, func(c cluster) error {
				return c.recordBackup(o.program(r), s, goldenDataset(r, s), filepath.Join(o.out, goldenName(r, s)))
			}})
		}
	}
	return cases
}

// runCases stops at the first failure and keeps that case's data directories and logs.
func (o options) runCases(cases []testCase) error {
	ran := false
	for _, x := range cases {
		name := x.release.commit + "/" + x.scenario.name
		if !strings.Contains(name, o.only) {
			continue
		}
		dir, err := os.MkdirTemp("", "shoal-upgrade-")
		if err != nil {
			return err
		}
		began := time.Now()
		c := newCluster(x.release, x.scenario, dir, o.port)
		err = x.run(c)
		c.close()
		if err != nil {
			return fmt.Errorf("%s: %w\nthe data directories and logs are in %s", name, err, dir)
		}
		fmt.Printf("ok  %s  %.1f s\n", name, time.Since(began).Seconds())
		if err := os.RemoveAll(dir); err != nil {
			return err
		}
		ran = true
	}
	if !ran {
		return fmt.Errorf("no case has %q in its name", o.only)
	}
	return nil
}
