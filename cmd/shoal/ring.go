package main

import (
	"context"
	"errors"
	"fmt"
	"math"
	"strings"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

const askTimeout = 10 * time.Second

// ringCommand has any member run RING: what an operator types here is what redis-cli takes.
func ringCommand() *cobra.Command {
	commands := []string{"status", "plan", "commit", "cancel", "leave", "replace", "forget", "weight", "zone", "force"}
	c := checked(&cobra.Command{
		Use: "ring status | plan ... | commit | cancel | leave NODE | replace OLD NEW | forget NODE | weight NODE " +
			"W | zone NODE Z | force LOST ...",
		Short: "Show which nodes there are and what they own, and change it",
		Long: "Show which nodes there are and what they own, and change it. Nodes join by themselves: see shoal " +
			"serve --join. `plan` before " +
			"another command shows what that would do.",
		Example: "  shoal ring status --wait\n  shoal ring plan leave n2\n  shoal ring leave n2 --wait\n  shoal " +
			"ring replace n2 n5",
		ValidArgs: commands,
	}, 1, math.MaxInt, "ring wants a command: "+strings.Join(commands, ", "))
	wait := c.Flags().Bool("wait", false, "show how far partitions have moved until all have")
	ask := asks(c)
	c.RunE = func(c *cobra.Command, args []string) error {
		words := []any{"RING"}
		for _, a := range args {
			words = append(words, a)
		}
		w := waiting{out: c.OutOrStdout(), ask: ask}
		if *wait {
			if err := w.others(c.Context()); err != nil {
				return err
			}
		}
		text, err := ask.do(c.Context(), words...)
		if err != nil {
			return err
		}
		fmt.Fprintln(c.OutOrStdout(), strings.TrimRight(text, "\n"))
		if *wait {
			return w.settled(c.Context())
		}
		return nil
	}
	return c
}

// pingCommand is for scripts and health checks where there is no redis-cli.
func pingCommand() *cobra.Command {
	c := checked(&cobra.Command{
		Use:   "ping",
		Short: "Ask a node whether it serves clients: exit status 0 if it does",
	}, 0, 0, "")
	ask := asks(c)
	c.RunE = func(c *cobra.Command, _ []string) error {
		text, err := ask.do(c.Context(), "PING")
		if err == nil {
			fmt.Fprintln(c.OutOrStdout(), text)
		}
		return err
	}
	return c
}

// asker asks one node.
type asker struct {
	flags                       *pflag.FlagSet
	at, user, password, keyfile string
	secured                     clientTLS
}

// asks gives a command the flags of a client.
func asks(c *cobra.Command) *asker {
	a := &asker{flags: c.Flags()}
	a.flags.StringVar(&a.at, "at", "127.0.0.1:6379", "client address of any node, `host:port`")
	a.flags.StringVar(&a.user, "as", "", "`user` to connect as (default: the one called default)")
	a.flags.StringVar(&a.password, "requirepass", "", "`password` that clients need")
	a.flags.StringVar(&a.keyfile, "requirepass-file", "", "`file` with the password that clients need")
	a.secured.add(a.flags)
	return a
}

// do has the node run a command whose reply is text.
func (a *asker) do(ctx context.Context, words ...any) (string, error) {
	if err := fromEnvironment(a.flags); err != nil {
		return "", wrong(err)
	}
	password := a.password
	if password == "" {
		text, err := secretFile(a.keyfile)
		if err != nil {
			return "", err
		}
		password = string(text)
	}
	tls, err := a.secured.client()
	if err != nil {
		return "", wrong(err)
	}
	client := redis.NewClient(&redis.Options{
		Addr: a.at, TLSConfig: tls, Protocol: 2, Username: a.user, Password: password, MaxRetries: -1,
		ReadTimeout: askTimeout, DisableIdentity: true,
	})
	defer client.Close()
	text, err := client.Do(ctx, words...).Text()
	switch {
	case err == nil:
		return text, nil
	case strings.HasPrefix(err.Error(), "NOAUTH"):
		return "", errors.New("the node wants a password: say --requirepass-file FILE")
	}
	return "", errors.New(strings.TrimPrefix(err.Error(), "ERR "))
}
