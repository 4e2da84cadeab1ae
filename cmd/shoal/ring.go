package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

const askTimeout = 10 * time.Second

// ringCommand runs RING on any member. It takes the same arguments as RING does in redis-cli.
func ringCommand() *cobra.Command {
	commands := []string{"status", "plan", "commit", "cancel", "leave", "replace", "forget", "weight", "zone", "force"}
	c := checked(&cobra.Command{
		Use: "ring status | plan ... | commit | cancel | leave NODE | replace OLD NEW | forget NODE | weight NODE " +
			"W | zone NODE Z | force LOST ...",
		Short: "Show or change the nodes and the partitions that they own",
		Long: "Show or change the nodes and the partitions that they own. Nodes join by themselves: see shoal " +
			"serve --join. `plan` before " +
			"another command shows what that would do.",
		Example: "  shoal ring status --json\n  shoal ring status --wait --nodes 3 --timeout 2m\n" +
			"  shoal ring plan leave n2\n  shoal ring leave n2 --wait\n  shoal ring replace n2 n5",
		ValidArgs: commands,
	}, 1, math.MaxInt, "ring needs a command: "+strings.Join(commands, ", "))
	var r ringRun
	f := c.Flags()
	f.BoolVar(&r.wait, "wait", false, "show progress until the ring has settled")
	r.ask = addClientFlags(c)
	f.BoolVar(&r.json, "json", false, "print the status as JSON; with --wait, once the ring has settled")
	f.IntVar(&r.nodes, "nodes", 0, "with --wait: also wait until the ring has at least this `number` of nodes "+
		"(command line only)")
	f.DurationVar(&r.timeout, "timeout", 0, "with --wait: exit with status 1 after this `time`, for example 2m "+
		"(default: never; command line only)")
	c.RunE = r.run
	return c
}

// ringRun holds the flags of shoal ring.
type ringRun struct {
	ask        *nodeClient
	wait, json bool
	nodes      int
	timeout    time.Duration
}

func (r *ringRun) check(args []string) error {
	switch {
	case r.json && !strings.EqualFold(args[0], "status"):
		return errors.New("--json works only with shoal ring status")
	case r.nodes < 0 || r.timeout < 0:
		return errors.New("--nodes and --timeout cannot be negative")
	case !r.wait && (r.nodes > 0 || r.timeout > 0):
		return errors.New("--nodes and --timeout work only with --wait")
	}
	return nil
}

func (r *ringRun) run(c *cobra.Command, args []string) error {
	if err := errors.Join(fromEnvironment(r.ask.flags), r.check(args)); err != nil {
		return wrong(err)
	}
	ctx, words := c.Context(), command("RING", args...)
	if r.json {
		words = append(words, "JSON")
	}
	if !r.wait {
		return r.print(ctx, c.OutOrStdout(), words)
	}
	if r.timeout > 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, r.timeout)
		defer cancel()
	}
	w := ringWaiter{out: c.OutOrStdout(), ask: r.ask, want: r.nodes, timeout: r.timeout}
	if r.json {
		w.out = c.ErrOrStderr()
	}
	if err := w.begin(ctx); err != nil {
		return err
	}
	if !r.json {
		if err := r.print(ctx, c.OutOrStdout(), words); err != nil {
			return w.explain(ctx, err)
		}
	}
	if err := w.settled(ctx); err != nil || !r.json {
		return err
	}
	return r.print(c.Context(), c.OutOrStdout(), words)
}

func (r *ringRun) print(ctx context.Context, out io.Writer, words []any) error {
	text, err := r.ask.do(ctx, words...)
	if err != nil && r.json && len(words) == 3 && strings.HasPrefix(err.Error(), "wrong number of arguments") {
		return fmt.Errorf("the node at %s is older than 0.3.0 and has no --json: ask an upgraded node with --at",
			r.ask.at)
	}
	if err == nil {
		fmt.Fprintln(out, strings.TrimRight(text, "\n"))
	}
	return err
}

// command builds a subcommand that uses a nodeClient.
func command(name string, args ...string) []any {
	words := []any{name}
	for _, a := range args {
		words = append(words, a)
	}
	return words
}

// pingCommand is for scripts and health checks where there is no redis-cli.
func pingCommand() *cobra.Command {
	c := checked(&cobra.Command{
		Use:   "ping",
		Short: "Check whether a node serves clients: exit status 0 if it does",
	}, 0, 0, "")
	ask := addClientFlags(c)
	c.RunE = func(c *cobra.Command, _ []string) error {
		text, err := ask.do(c.Context(), "PING")
		if err == nil {
			fmt.Fprintln(c.OutOrStdout(), text)
		}
		return err
	}
	return c
}

// nodeClient sends commands to one node.
type nodeClient struct {
	flags *pflag.FlagSet // the flags that the environment may set

	at, user, password, keyfile string
	secured                     clientTLS
}

// addClientFlags adds the connection flags to a command. Flags that are added later are not read from the environment,
// where SHOAL_TIMEOUT and SHOAL_NODES belong to other commands.
func addClientFlags(c *cobra.Command) *nodeClient {
	a, f := &nodeClient{flags: pflag.NewFlagSet(c.Name(), pflag.ContinueOnError)}, c.Flags()
	f.StringVar(&a.at, "at", "127.0.0.1:6379", "client address of any node, `host:port`")
	f.StringVar(&a.user, "as", "", "`user` to connect as (default: the default user)")
	f.StringVar(&a.password, "requirepass", "", "client `password`")
	f.StringVar(&a.keyfile, "requirepass-file", "", "`file` with the client password")
	a.secured.add(f)
	a.flags.AddFlagSet(f)
	return a
}

// do runs a command on the node and returns its text reply.
func (a *nodeClient) do(ctx context.Context, words ...any) (string, error) {
	reply, err := a.call(ctx, words...)
	if err != nil {
		return "", err
	}
	return reply.Text()
}

// call runs a command on the node.
func (a *nodeClient) call(ctx context.Context, words ...any) (*redis.Cmd, error) {
	if err := fromEnvironment(a.flags); err != nil {
		return nil, wrong(err)
	}
	passwords, err := a.passwords()
	if err != nil {
		return nil, err
	}
	tls, err := a.secured.client()
	if err != nil {
		return nil, wrong(err)
	}
	var reply *redis.Cmd
	for _, password := range passwords {
		client := redis.NewClient(&redis.Options{
			Addr: a.at, TLSConfig: tls, Protocol: 2, Username: a.user, Password: password, MaxRetries: -1,
			ReadTimeout: askTimeout, ContextTimeoutEnabled: true, DisableIdentity: true,
		})
		reply = client.Do(ctx, words...)
		_ = client.Close() // the reply is complete
		if !redis.HasErrorPrefix(reply.Err(), "WRONGPASS") {
			break
		}
	}
	switch err := reply.Err(); {
	case err == nil:
		return reply, nil
	case strings.HasPrefix(err.Error(), "NOAUTH"):
		return nil, nodeError{"the node needs a password: add --requirepass-file FILE", err}
	default:
		return nil, nodeError{strings.TrimPrefix(err.Error(), "ERR "), err}
	}
}

// passwords returns the passwords to try. Nodes before 0.3.0 take a byte order mark or trailing white space in the file
// as part of the password.
func (a *nodeClient) passwords() ([]string, error) {
	if a.password != "" {
		return []string{a.password}, nil
	}
	password, err := passwordFile(a.keyfile, slog.New(slog.DiscardHandler))
	if err != nil {
		return nil, err
	}
	raw, err := secretFile(a.keyfile)
	return slices.Compact([]string{password, string(raw)}), err
}

// nodeError is a failure to run a command on a node, worded for the operator.
type nodeError struct {
	text  string
	cause error
}

func (e nodeError) Error() string { return e.text }
func (e nodeError) Unwrap() error { return e.cause }
