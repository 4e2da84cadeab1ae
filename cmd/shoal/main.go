package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/signal"
	"strings"
	"syscall"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"shoal/internal/node"
	"shoal/resp"
)

// The nonzero exit statuses.
const (
	exitFailed = 1
	// the command line, the environment or the file is invalid, so a restart cannot help
	exitUsage = 2
	exitDisk  = 3
	// the node was replaced, forgotten or excluded by RING FORCE: another start cannot change that
	exitRemoved = 4
)

func main() {
	abortOnPanic()
	// Only a signal cancels the context. A deferred cancel would run during a panic, and turn it into a clean stop.
	ctx, _ := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	root := shoal()
	root.SetArgs(withCommand(root, os.Args[1:]))
	err := root.ExecuteContext(ctx)
	if err == nil {
		return
	}
	fmt.Fprintln(os.Stderr, "shoal:", failureText(err))
	var usage usageError
	if errors.As(err, &usage) {
		os.Exit(exitUsage)
	}
	if node.Removed(err) {
		os.Exit(exitRemoved)
	}
	os.Exit(exitFailed)
}

// failureText words an error for the operator. Only a signal cancels a command's context.
func failureText(err error) string {
	return strings.ReplaceAll(err.Error(), context.Canceled.Error(), "interrupted")
}

// withCommand puts serve before arguments that begin with one of its flags or with a .conf file. Redis's container
// image takes its arguments in that form.
func withCommand(root *cobra.Command, args []string) []string {
	if c, _, _ := root.Find(args); c != root || len(args) == 0 {
		return args
	}
	serve, _, _ := root.Find([]string{"serve"})
	flag, isFlag := strings.CutPrefix(args[0], "--")
	if isFlag && serve.Flags().Lookup(leadingName(flag)) != nil || strings.HasSuffix(args[0], ".conf") {
		return append([]string{"serve"}, args...)
	}
	return args
}

func versionCommand() *cobra.Command {
	return checked(&cobra.Command{Use: "version", Short: "Print the version", RunE: printVersion}, 0, 0, "")
}

func printVersion(c *cobra.Command, _ []string) error {
	_, err := fmt.Fprintln(c.OutOrStdout(), "shoal", resp.ShoalVersion)
	return err
}

// usageError is a mistake in the command line.
type usageError struct{ error }

func (e usageError) Unwrap() error { return e.error }

func wrong(err error) error {
	if err == nil {
		return nil
	}
	return usageError{err}
}

// shoal returns the root command. Help, completion, man pages and the reference are generated from it.
func shoal() *cobra.Command {
	root := &cobra.Command{
		Use:   "shoal",
		Short: "A leaderless, replicated store that speaks the Redis protocol",
		Long: "shoal is a leaderless, always-writable, replicated key-value store that stock Redis clients use " +
			"unchanged.\n\n" +
			"Every flag can also be given in the environment: --maxmemory-policy is SHOAL_MAXMEMORY_POLICY. shoal " +
			"completion --help says how your " +
			"shell completes them.\n\nExit status: 0, 1 after a failure, 2 when the command, its flags or its file " +
			"are wrong, 3 when the disk failed, 4 when the node was replaced, forgotten or excluded. A panic ends " +
			"the process with SIGABRT.",
		Version:       resp.ShoalVersion,
		SilenceErrors: true,
		SilenceUsage:  true,
		Args: func(c *cobra.Command, args []string) error {
			if len(args) == 0 {
				return nil
			}
			return wrong(fmt.Errorf("unknown command %q%s", args[0], suggestion(c.SuggestionsFor(args[0]))))
		},
		RunE: func(c *cobra.Command, _ []string) error {
			return errors.Join(c.Help(), wrong(errors.New("no command given: to try a cluster, run shoal dev")))
		},
		SuggestionsMinimumDistance: 1,
		PersistentPreRun: func(c *cobra.Command, _ []string) {
			if c.Name() == cobra.ShellCompRequestCmd { // cobra completes values only for flags that it parses
				for _, sub := range c.Root().Commands() {
					sub.DisableFlagParsing = false
				}
			}
		},
	}
	root.SetVersionTemplate("shoal {{.Version}}\n")
	root.SetFlagErrorFunc(func(_ *cobra.Command, err error) error {
		if errors.Is(err, pflag.ErrHelp) {
			return err
		}
		return wrong(err)
	})
	root.AddCommand(devCommand(), serveCommand(), initCommand(), statusCommand(), ringCommand(), configCommand(),
		pingCommand(), importCommand(), compareCommand(), backupCommand(), restoreCommand(), exportCommand(),
		verifyCommand(), versionCommand(), conflictsCommand(), strongCommand(), siteCommand(), referenceCommand())
	return root
}

// checked turns a command's invalid arguments into a one-sentence usage error.
func checked(c *cobra.Command, least, most int, want string) *cobra.Command {
	c.Args = func(_ *cobra.Command, args []string) error {
		if len(args) > most && most == 0 {
			return wrong(fmt.Errorf("unexpected argument %q", args[0]))
		}
		if len(args) < least || len(args) > most {
			return wrong(errors.New(want))
		}
		return nil
	}
	return c
}
