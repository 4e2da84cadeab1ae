package main

import (
	"context"
	"log/slog"
	"slices"
	"strings"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"shoal/internal/tool/remote"
)

const (
	askTimeout = 10 * time.Second
	// siteTimeout is for SITE, which may need a ring map for each node of a site.
	siteTimeout = 5 * time.Minute
)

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

// givenFlags returns the connection flags that the user has set, except for the password.
func (a *nodeClient) givenFlags() (words []string) {
	a.flags.VisitAll(func(f *pflag.Flag) {
		switch {
		case !f.Changed || f.Name == "requirepass":
		case f.NoOptDefVal != "":
			words = append(words, "--"+f.Name+"="+f.Value.String())
		default:
			words = append(words, "--"+f.Name, f.Value.String())
		}
	})
	return words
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
	_, reply, err := a.try(ctx, words...)
	return reply, err
}

// connect returns the options of the flags, once the node has answered a client with them.
func (a *nodeClient) connect(ctx context.Context) (remote.Options, error) {
	o, _, err := a.try(ctx, "PING")
	return o, err
}

// try runs a command with each password in turn, and returns the options that the node accepted.
func (a *nodeClient) try(ctx context.Context, words ...any) (o remote.Options, reply *redis.Cmd, err error) {
	if err := fromEnvironment(a.flags); err != nil {
		return o, nil, wrong(err)
	}
	passwords, err := a.passwords()
	if err != nil {
		return o, nil, err
	}
	o = remote.Options{Addr: a.at, User: a.user}
	if o.TLS, err = a.secured.client(); err != nil {
		return o, nil, wrong(err)
	}
	for _, o.Password = range passwords {
		options := o.Redis(0)
		options.ReadTimeout, options.WriteTimeout = timeoutOf(words), askTimeout
		client := redis.NewClient(options)
		client.AddHook(rejections{})
		reply, err = send(ctx, client, words)
		_ = client.Close() // the reply is complete, or no longer wanted
		if !redis.HasErrorPrefix(err, "WRONGPASS") {
			break
		}
	}
	switch {
	case err == nil:
		return o, reply, nil
	case strings.HasPrefix(err.Error(), "NOAUTH"):
		return o, nil, nodeError{"the node needs a password: add --requirepass-file FILE", err}
	default:
		return o, nil, nodeError{strings.TrimPrefix(err.Error(), "ERR "), err}
	}
}

// send runs a command, and waits for its reply until the context ends.
func send(ctx context.Context, client *redis.Client, words []any) (*redis.Cmd, error) {
	return interruptibly(ctx, func() (*redis.Cmd, error) {
		reply := client.Do(ctx, words...)
		return reply, reply.Err()
	})
}

// timeoutOf returns how long to wait for the reply to a command.
func timeoutOf(words []any) time.Duration {
	if words[0] == "SITE" {
		return siteTimeout
	}
	return askTimeout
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
