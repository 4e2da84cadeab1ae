package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/signal"
	"syscall"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"shoal/resp"
)

// The exit statuses beside 0.
const (
	exitFailed = 1
	// what was said on the command line, in the environment or in the file is wrong: it will be at the next start, too
	exitUsage = 2
	exitDisk  = 3
)

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	err := shoal().ExecuteContext(ctx)
	if err == nil {
		return
	}
	fmt.Fprintln(os.Stderr, "shoal:", err)
	var usage usageError
	if errors.As(err, &usage) {
		os.Exit(exitUsage)
	}
	os.Exit(exitFailed)
}

// usageError is an error of whoever typed the command.
type usageError struct{ error }

func (e usageError) Unwrap() error { return e.error }

func wrong(err error) error {
	if err == nil {
		return nil
	}
	return usageError{err}
}

// shoal is the whole command line. Help, completion, man pages and the reference are made from it.
func shoal() *cobra.Command {
	root := &cobra.Command{
		Use:   "shoal",
		Short: "A leaderless, replicated store that speaks the Redis protocol",
		Long: "shoal is a leaderless, always-writable, replicated key-value store that stock Redis clients use " +
			"unchanged.\n\n" +
			"Every flag can also be given in the environment: --maxmemory-policy is SHOAL_MAXMEMORY_POLICY. shoal " +
			"completion --help says how your " +
			"shell completes them.\n\nExit status: 0, 1 after a failure, 2 when the command, its flags or its file " +
			"are wrong, 3 when the disk failed.",
		Version:       resp.ShoalVersion,
		SilenceErrors: true,
		SilenceUsage:  true,
		Args: func(c *cobra.Command, args []string) error {
			if len(args) == 0 {
				return nil
			}
			return wrong(fmt.Errorf("there is no command %q%s", args[0], orRather(c.SuggestionsFor(args[0]))))
		},
		RunE: func(*cobra.Command, []string) error {
			return wrong(errors.New("no command given: try shoal help"))
		},
		SuggestionsMinimumDistance: 1,
	}
	root.SetVersionTemplate("shoal {{.Version}}\n")
	root.SetFlagErrorFunc(func(_ *cobra.Command, err error) error {
		if errors.Is(err, pflag.ErrHelp) {
			return err
		}
		return wrong(err)
	})
	root.AddCommand(devCommand(), serveCommand(), initCommand(), ringCommand(), pingCommand(), referenceCommand())
	return root
}

// checked makes a command's wrong arguments an error of usage, in one sentence.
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
