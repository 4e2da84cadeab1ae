package main

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"shoal/internal/conf"
	"shoal/resp"
)

// source says where a setting comes from. A larger source overrides a smaller one.
type source int

const (
	byNothing source = iota // no source sets it
	byFile
	byEnvironment
	byFlag
)

const (
	envPrefix   = "SHOAL_"
	maxIncludes = 16 // files that include each other

	maxFileBytes = 64 << 20
)

func variable(flag string) string {
	return envPrefix + strings.ToUpper(strings.ReplaceAll(flag, "-", "_"))
}

// fromEnvironment sets flags from variables such as SHOAL_MAXMEMORY_POLICY, unless the command line has set them.
func fromEnvironment(f *pflag.FlagSet) (err error) {
	f.VisitAll(func(x *pflag.Flag) {
		value, ok := os.LookupEnv(variable(x.Name))
		if !ok || x.Changed || isKubernetesVariable(value) {
			return
		}
		if file := f.Lookup(x.Name + "-file"); file != nil && file.Changed && namesFile(file.Value.String()) {
			return // --requirepass-file overrides SHOAL_REQUIREPASS
		}
		if e := f.Set(x.Name, flagSpelling(x, value)); e != nil && err == nil {
			err = fmt.Errorf("%s: %w", variable(x.Name), cause(e))
		}
	})
	return err
}

// isKubernetesVariable reports whether a value is one that Kubernetes sets for a service: SHOAL_PORT of the service
// shoal is tcp://10.96.0.7:6379.
func isKubernetesVariable(value string) bool { return strings.HasPrefix(value, "tcp://") }

// cause strips pflag's prefix about the flag from an error.
func cause(err error) error {
	var invalid *pflag.InvalidValueError
	if errors.As(err, &invalid) {
		return fmt.Errorf("%q: %w", invalid.GetValue(), invalid.Unwrap())
	}
	return err
}

// flagSpelling converts a value to the form that the flag parses: redis.conf uses yes and no for booleans.
func flagSpelling(f *pflag.Flag, value string) string {
	if f.Value.Type() == "bool" {
		switch strings.ToLower(value) {
		case "yes", "true":
			return "true"
		case "no", "false":
			return "false"
		}
	}
	return value
}

// unknownVariables lists the environment variables that look like shoal settings but are not, and may be misspelt.
func unknownVariables(known func(name string) bool, environment []string) (names []string) {
	for _, e := range environment {
		name, value, _ := strings.Cut(e, "=")
		if strings.HasPrefix(name, envPrefix) && !isKubernetesVariable(value) && !known(name) {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names
}

// gather reads the settings from the command line, the environment, and the file and standard input. Each setting
// comes from the first of these three that names it.
func (s *settings) gather(line commandLine, stdin io.Reader) error {
	for _, d := range line.options {
		if err := s.take(d, byFlag, 0); err != nil {
			return fmt.Errorf("--%s: %w", d.Name, err)
		}
	}
	if err := s.takeEnvironment(); err != nil {
		return err
	}
	if line.file != "" {
		if err := s.include(line.file, byFile, 0); err != nil {
			return err
		}
		path, err := filepath.Abs(line.file)
		if err != nil {
			return err
		}
		s.ConfigFile, s.Rewrite = path, s.rewriter(path)
	}
	if !line.stdin {
		return nil
	}
	return s.read("standard input", stdin, byFile, 1) // as if the file included it
}

// takeEnvironment applies variables such as SHOAL_MAXMEMORY_POLICY. They override the file that SHOAL_INCLUDE names.
func (s *settings) takeEnvironment() error {
	err := s.takeVariable("include")
	s.VisitAll(func(f *pflag.Flag) {
		if err == nil && f.Name != "include" {
			err = s.takeVariable(f.Name)
		}
	})
	return err
}

// takeVariable applies the variable of a setting, if there is one.
func (s *settings) takeVariable(name string) error {
	value, ok := os.LookupEnv(variable(name))
	if !ok || isKubernetesVariable(value) {
		return nil
	}
	d, err := directiveOf(name, value)
	if err == nil {
		err = s.take(d, byEnvironment, 0)
	}
	if err != nil {
		return fmt.Errorf("%s: %w", variable(name), err)
	}
	return nil
}

// include reads a file whose settings count as if they came from by.
func (s *settings) include(path string, by source, depth int) error {
	if depth > maxIncludes {
		return fmt.Errorf("%s: more than %d files include each other", path, maxIncludes)
	}
	f, err := os.Open(path)
	if err != nil {
		return err
	}
	defer f.Close()
	if info, err := f.Stat(); err == nil {
		s.UsersAt = max(s.UsersAt, info.ModTime().UnixMilli())
	}
	return s.read(path, f, by, depth)
}

// read applies the directives in a text. name identifies the text in errors.
func (s *settings) read(name string, r io.Reader, by source, depth int) error {
	text, err := io.ReadAll(io.LimitReader(r, maxFileBytes+1))
	if err != nil {
		return err
	}
	if len(text) > maxFileBytes {
		return fmt.Errorf("%s is larger than %d MiB, too large for a configuration file", name, maxFileBytes>>20)
	}
	list, err := conf.Parse(string(text))
	if err != nil {
		return fmt.Errorf("%s: %w", name, err)
	}
	for _, d := range list {
		if s.Lookup(d.Name) == nil {
			return fmt.Errorf("%s line %d: %w", name, d.Line, s.unknown(d))
		}
		if err := s.take(d, by, depth); err != nil {
			return fmt.Errorf("%s line %d: %s: %w", name, d.Line, d.Name, err)
		}
	}
	return nil
}

// unknown is the error for a line that begins with no directive. A word that stands alone and resembles none is not
// shown: it may be a password that slipped onto a line of its own.
func (s *settings) unknown(d conf.Directive) error {
	name := leadingName(d.Name)
	guess := s.guess(name)
	if name == "" || guess == "" && len(d.Args) == 0 {
		return errors.New("the line does not begin with a directive")
	}
	return fmt.Errorf("%s: unknown directive%s", name, guess)
}

// includeAll reads files and glob patterns such as /etc/shoal/*.conf. As in Redis, a pattern may match no file.
func (s *settings) includeAll(patterns []string, by source, depth int) error {
	for _, pattern := range patterns {
		paths := []string{pattern}
		if strings.ContainsAny(pattern, "*?[") {
			var err error
			if paths, err = filepath.Glob(pattern); err != nil {
				return err
			}
		}
		for _, path := range paths {
			if err := s.include(path, by, depth); err != nil {
				return err
			}
		}
	}
	return nil
}

// settingOf names the setting that a directive sets. A timeout with a unit, such as 500ms, is the deadline of an
// operation. A bare number is Redis's idle timeout.
func settingOf(d conf.Directive) string {
	if _, err := time.ParseDuration(d.Value()); d.Name == "timeout" && err == nil &&
		!isNumber(strings.TrimLeft(d.Value(), "+-")) {
		return "deadline"
	}
	return d.Name
}

// arity says how many words a setting takes.
func (s *settings) arity(name string) arity {
	f := s.Lookup(name)
	switch {
	case f == nil:
		return unknownOption
	case f.Value.Type() == "bool":
		return optionalYesNo
	}
	return cmp.Or(listDirectives[name], oneWord)
}

// take applies a directive, unless a higher source has set it. Users and renamed commands accumulate over all sources,
// as in Redis.
func (s *settings) take(d conf.Directive, by source, depth int) error {
	switch takes := s.arity(d.Name); {
	case len(d.Args) == 0 && takes != anyWords:
		return errors.New("it needs a value")
	case len(d.Args) > 1 && (takes == oneWord || takes == optionalYesNo):
		return errors.New("wrong number of arguments: quote a value that has spaces, and put a comment on a line " +
			"of its own")
	}
	name, values := settingOf(d), []string{d.Value()}
	switch name {
	case "include":
		return s.includeAll(d.Args, by, depth+1)
	case "user":
		s.userLines[by] = append(s.userLines[by], d.Args)
		if by == byFile && depth > 0 {
			s.includedUsers = append(s.includedUsers, d.Args)
		}
		return nil
	case "rename-command":
		return s.rename(d.Args, by)
	case "requirepass-file", "sentinel-password-file", "cluster-secret-file", "cluster-secret-accept-file":
		if isAbsent(d.Value()) { // the image's defaults must not switch off a secret that is set elsewhere
			by = byNothing
		}
	case "join":
		values = d.Args
	case "save":
		if len(d.Args) > 1 && !isNumber(strings.Join(d.Args, "")) {
			return errors.New("invalid save parameters: want pairs of seconds and changes")
		}
	case "client-output-buffer-limit":
		var others bool
		values, others = pubsubLimits(strings.Fields(d.Value()))
		s.otherBufferLimits = s.otherBufferLimits || others
	}
	for _, value := range values {
		if s.from[name] > by {
			break
		}
		s.from[name] = by
		if err := s.set(name, value); err != nil {
			return err
		}
	}
	return nil
}

// set sets a flag. The value of a refused directive stays out of the error: several of them hold passwords.
func (s *settings) set(name, value string) error {
	f := s.Lookup(name)
	err := s.Set(name, flagSpelling(f, value))
	if err != nil && f.Value.Type() == kindRefused {
		return errors.New(f.Usage)
	}
	return cause(err)
}

func (s *settings) rename(args []string, by source) error {
	switch {
	case len(args) == 2:
		s.renames[by] = append(s.renames[by], resp.Rename{From: args[0], To: args[1]})
	case len(args) > 2 || !harmless("rename-command", args[0]):
		return errors.New(`wrong number of arguments: want a command and its new name, or "" to disable it`)
	}
	return nil
}

// pubsubLimits picks the limits of class pubsub from the words of client-output-buffer-limit. others reports whether
// normal clients are given a limit, which has no effect here: their replies are not queued.
func pubsubLimits(words []string) (limits []string, others bool) {
	if len(words) == 0 || len(words)%4 != 0 {
		return []string{strings.Join(words, " ")}, false // CONFIG SET's check says what is wrong
	}
	for limit := range slices.Chunk(words, 4) {
		switch strings.ToLower(limit[0]) {
		case "normal":
			others = others || !slices.Equal(limit[1:], []string{"0", "0", "0"})
		case "replica", "slave":
		default:
			limits = append(limits, strings.Join(limit, " "))
		}
	}
	return limits, others
}

// guess suggests the directives that a misspelt one may have meant.
func (s *settings) guess(name string) string {
	if name == "" {
		return ""
	}
	names := &cobra.Command{SuggestionsMinimumDistance: 2}
	s.VisitAll(func(f *pflag.Flag) {
		if f.Value.Type() != kindIgnored {
			names.AddCommand(&cobra.Command{Use: f.Name, Run: func(*cobra.Command, []string) {}})
		}
	})
	return suggestion(names.SuggestionsFor(name))
}

func suggestion(names []string) string {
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
	if s.otherBufferLimits {
		names = append(names, "client-output-buffer-limit(normal)")
	}
	slices.Sort(names)
	return names
}

// knownVariables reports whether a variable stands for a flag of any command.
func knownVariables(root *cobra.Command) func(name string) bool {
	names := map[string]bool{}
	for _, c := range root.Commands() {
		c.Flags().VisitAll(func(f *pflag.Flag) { names[variable(f.Name)] = true })
	}
	return func(name string) bool { return names[name] }
}
