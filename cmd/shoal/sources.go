package main

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"shoal/conf"
	"shoal/resp"
)

// source says where a setting comes from. A larger one counts.
type source int

const (
	_ source = iota // nobody has said it
	byFile
	byEnvironment
	byFlag
)

const (
	envPrefix   = "SHOAL_"
	maxIncludes = 16 // files that include each other
)

func variable(flag string) string {
	return envPrefix + strings.ToUpper(strings.ReplaceAll(flag, "-", "_"))
}

// fromEnvironment sets the flags that the command line has not from variables such as SHOAL_MAXMEMORY_POLICY.
func fromEnvironment(f *pflag.FlagSet) (err error) {
	f.VisitAll(func(x *pflag.Flag) {
		value, ok := os.LookupEnv(variable(x.Name))
		if !ok || x.Changed || ofKubernetes(value) {
			return
		}
		if e := f.Set(x.Name, spelled(x, value)); e != nil && err == nil {
			err = fmt.Errorf("%s: %w", variable(x.Name), cause(e))
		}
	})
	return err
}

// ofKubernetes reports whether a variable is one that Kubernetes sets for a service: SHOAL_PORT of the service shoal is
// tcp://10.96.0.7:6379.
func ofKubernetes(value string) bool { return strings.HasPrefix(value, "tcp://") }

// cause is an error without pflag's words about flags.
func cause(err error) error {
	var invalid *pflag.InvalidValueError
	if errors.As(err, &invalid) {
		return fmt.Errorf("%q: %w", invalid.GetValue(), invalid.Unwrap())
	}
	return err
}

// spelled is a value as the flag reads it: redis.conf says yes and no.
func spelled(f *pflag.Flag, value string) string {
	if f.Value.Type() == "bool" {
		switch strings.ToLower(value) {
		case "yes":
			return "true"
		case "no":
			return "false"
		}
	}
	return value
}

// strangers are variables that look like settings of shoal's and are none: perhaps misspelt.
func strangers(known func(name string) bool, environment []string) (names []string) {
	for _, e := range environment {
		name, value, _ := strings.Cut(e, "=")
		if strings.HasPrefix(name, envPrefix) && !ofKubernetes(value) && !known(name) {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names
}

// gather completes what the command line says (which is set already) from the environment and the file. Each setting
// counts from the first of the three that names it.
func (s *settings) gather(file string) error {
	s.mark(byFlag)
	if err := fromEnvironment(s.FlagSet); err != nil {
		return err
	}
	s.mark(byEnvironment)
	if file == "" {
		return nil
	}
	if err := s.include(file, 0); err != nil {
		return err
	}
	if info, err := os.Stat(file); err == nil {
		s.UsersAt = info.ModTime().UnixMilli()
	}
	path, err := filepath.Abs(file)
	if err != nil {
		return err
	}
	s.ConfigFile, s.Rewrite = path, func(changed []resp.InfoField) error { return rewrite(path, changed) }
	return nil
}

func (s *settings) mark(by source) {
	s.Visit(func(f *pflag.Flag) {
		if s.from[f.Name] == 0 {
			s.from[f.Name] = by
		}
	})
}

func (s *settings) include(path string, depth int) error {
	if depth > maxIncludes {
		return fmt.Errorf("%s: more than %d files include each other", path, maxIncludes)
	}
	text, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	list, err := conf.Parse(string(text))
	if err != nil {
		return fmt.Errorf("%s: %w", path, err)
	}
	for i := range list {
		if d := &list[i]; d.Name == "include" {
			err = s.includeAll(d.Args, depth+1)
		} else if err = s.take(d); err != nil {
			err = fmt.Errorf("%s line %d: %s: %w", path, d.Line, d.Name, err)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// includeAll reads files, and those that fit a pattern such as /etc/shoal/*.conf: none is no error then, as in Redis.
func (s *settings) includeAll(patterns []string, depth int) error {
	for _, pattern := range patterns {
		paths := []string{pattern}
		if strings.ContainsAny(pattern, "*?[") {
			var err error
			if paths, err = filepath.Glob(pattern); err != nil {
				return err
			}
		}
		for _, path := range paths {
			if err := s.include(path, depth); err != nil {
				return err
			}
		}
	}
	return nil
}

// take sets what a directive says, unless the command line or the environment has said it.
func (s *settings) take(d *conf.Directive) error {
	f := s.Lookup(d.Name)
	switch {
	case f == nil:
		return errors.New("there is no such directive" + s.guess(d.Name))
	case len(d.Args) == 0:
		return errors.New("it wants a value")
	case s.from[d.Name] > byFile:
		return nil
	}
	value := d.Value()
	if d.Name == "client-output-buffer-limit" {
		if value = pubsubLimit(d.Args); value == "" { // nothing waits for the other classes here
			return nil
		}
	}
	if d.Name == "user" {
		s.Users = append(s.Users, d.Args)
		return nil
	}
	s.from[d.Name] = byFile
	return cause(s.Set(d.Name, spelled(f, value)))
}

// pubsubLimit is what a file says of class pubsub.
func pubsubLimit(args []string) string {
	for ; len(args) >= 4; args = args[4:] {
		if strings.EqualFold(args[0], "pubsub") {
			return strings.Join(args[:4], " ")
		}
	}
	return strings.Join(args, " ") // too few: CONFIG SET says so
}

// guess names the directives that a misspelt one may have meant.
func (s *settings) guess(name string) string {
	names := &cobra.Command{SuggestionsMinimumDistance: 2}
	s.VisitAll(func(f *pflag.Flag) {
		if f.Value.Type() != kindIgnored {
			names.AddCommand(&cobra.Command{Use: f.Name, Run: func(*cobra.Command, []string) {}})
		}
	})
	return orRather(names.SuggestionsFor(name))
}

func orRather(names []string) string {
	if len(names) == 0 {
		return ""
	}
	return ": is it " + strings.Join(names[:min(len(names), 3)], " or ") + "?"
}

// ignored lists the settings that were given and have no meaning here.
func (s *settings) ignored() (names []string) {
	s.Visit(func(f *pflag.Flag) {
		if f.Value.Type() == kindIgnored {
			names = append(names, f.Name)
		}
	})
	slices.Sort(names)
	return names
}

// rewrite changes parameters in the file, which is replaced as a whole.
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
	return replaceFile(path, conf.Rewrite(string(text), list))
}

// replaceFile replaces a file as a whole. It keeps its mode.
func replaceFile(path, text string) error {
	info, err := os.Stat(path)
	if err != nil {
		return err
	}
	f, err := os.CreateTemp(filepath.Dir(path), filepath.Base(path)+".")
	if err != nil {
		return err
	}
	defer os.Remove(f.Name()) // once it is renamed there is none
	_, err = f.WriteString(text)
	if err = errors.Join(err, f.Chmod(info.Mode().Perm()), f.Sync(), f.Close()); err != nil {
		return err
	}
	return os.Rename(f.Name(), path)
}

// knownVariables reports whether a variable stands for a flag of any command.
func knownVariables(root *cobra.Command) func(name string) bool {
	names := map[string]bool{}
	for _, c := range root.Commands() {
		c.Flags().VisitAll(func(f *pflag.Flag) { names[variable(f.Name)] = true })
	}
	return func(name string) bool { return names[name] }
}
