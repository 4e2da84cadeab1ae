package main

import (
	"io"
	"log/slog"
	"os"
	"strings"

	"github.com/spf13/cobra"

	"shoal/resp"
)

func serveCommand() *cobra.Command {
	s := newSettings()
	c := &cobra.Command{
		Use:     "serve [FILE] [-]",
		Aliases: []string{"redis-server"},
		Short:   "Run one node",
		Long: "Run one node. With empty data directories, N nodes that are told to join each other form a cluster " +
			"together; without --join and --expect a node is a cluster of one.\n\nThe arguments are those of " +
			"redis-server: FILE has the form of redis.conf, - reads more of it from standard input, and each flag " +
			"is a directive with all words up to the next flag. The command line overrides the environment, " +
			"which overrides the file.",
		Example: "  shoal serve\n  shoal serve /etc/redis/redis.conf --port 7000\n" +
			"  shoal serve --bind 127.0.0.1 ::1 --user app on '>secret' '~cart:*' +@all\n" +
			"  shoal serve --cluster-secret-file secret --join 10.0.0.1,10.0.0.2,10.0.0.3 --expect 3",
		DisableFlagParsing: true, // see grammar
		RunE: func(c *cobra.Command, args []string) error {
			line, err := s.parse(args)
			switch {
			case err != nil:
				return wrong(err)
			case line.help:
				return c.Help()
			case line.version:
				return printVersion(c, nil)
			}
			_, err = interruptibly(c.Context(), func() (*settings, error) { return s, s.gather(line, c.InOrStdin()) })
			switch {
			case c.Context().Err() != nil: // stopped, for example while it read standard input
				return nil
			case err != nil:
				return wrong(err)
			}
			return serve(c, s)
		},
	}
	c.Flags().SortFlags = false
	c.Flags().AddFlagSet(s.FlagSet) // for help, completion and the reference
	complete(c)
	return c
}

func (s *settings) parse(args []string) (commandLine, error) {
	return grammar{arity: s.arity, guess: s.guess, isFile: isFile}.parse(args)
}

func isFile(path string) bool {
	info, err := os.Stat(path)
	return err == nil && !info.IsDir()
}

// complete registers the values of flags for shell completion.
func complete(c *cobra.Command) {
	for name, values := range map[string][]string{
		"appendfsync": {"always", "one", "everysec", "no"}, "loglevel": logLevels,
		"maxmemory-policy": resp.PolicyNames(),
		"tls-auth-clients": {"yes", "no", "optional"}, "tls-cluster": {"yes", "no", "optional"},
		"tls-protocols": {"TLSv1.2", "TLSv1.3"}, "when-removed": whenRemoved,
	} {
		if err := c.RegisterFlagCompletionFunc(name,
			cobra.FixedCompletions(values, cobra.ShellCompDirectiveNoFileComp)); err != nil {
			panic(err) // there is no such flag
		}
	}
}

func serve(c *cobra.Command, s *settings) error {
	level, err := s.logLevel()
	if err != nil {
		return wrong(err)
	}
	o := &s.Options
	o.Log, o.LogLevel = newLog(c.ErrOrStderr(), level)
	defer surviveHangups(o.Log)()
	if names := s.ignored(); len(names) > 0 {
		o.Log.Warn("ignoring Redis settings that do not apply to shoal", "names", strings.Join(names, " "))
	}
	if s.Changed("io-threads") && !s.Changed("threads") {
		o.Log.Warn(`io-threads has no effect: set "threads" to use several cores`)
	}
	if names := unknownVariables(knownVariables(c.Root()), os.Environ()); len(names) > 0 {
		o.Log.Warn("ignoring environment variables that are not shoal settings", "names", strings.Join(names, " "))
	}
	started := exitOnCancelDuringStartup(c.Context(), o.Log)
	if err := s.finish(); err != nil {
		return wrong(err)
	}
	limitMemory(o)
	dir, _, err := dataDirIn(o.Dir, s.redisFileNames()...)
	if err != nil {
		return err
	}
	s.warnOfRedisData(dir)
	o.Dir = dir
	if o.Name == "" {
		if o.Name, err = nameIn(o.Dir); err != nil {
			return err
		}
	}
	o.Shown = s.shown()
	return keepServing(c.Context(), s, started)
}

// newLog returns a logger and the variable that changes its level.
func newLog(w io.Writer, level slog.Level) (*slog.Logger, *slog.LevelVar) {
	current := new(slog.LevelVar)
	current.Set(level)
	return slog.New(slog.NewTextHandler(w, &slog.HandlerOptions{Level: current})), current
}
