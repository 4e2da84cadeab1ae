package main

import (
	"context"
	"errors"
	"fmt"

	"github.com/spf13/cobra"
)

// pingCommand is for scripts and health checks where there is no redis-cli.
func pingCommand() *cobra.Command {
	c := checked(&cobra.Command{
		Use:   "ping",
		Short: "Check whether a node serves clients: exit status 0 if it does",
	}, 0, 0, "")
	p := pingRun{node: addClientFlags(c)}
	c.Flags().BoolVar(&p.serving, "serving", false, "also fail if the node cannot complete writes, as /servingz does")
	c.Flags().StringVar(&p.healthSocket, "health-socket", "", "ask the node in this container whose --health-socket "+
		"has this `name`; connect as a client only if there is none")
	c.RunE = func(c *cobra.Command, _ []string) error {
		text, err := p.ask(c.Context())
		if err == nil {
			fmt.Fprintln(c.OutOrStdout(), text)
		}
		return err
	}
	return c
}

// pingRun holds the flags of shoal ping.
type pingRun struct {
	node         *nodeClient
	serving      bool
	healthSocket string
}

// ask prefers the health socket. A container without one, such as that of shoal dev, is asked as a client would.
func (p *pingRun) ask(ctx context.Context) (string, error) {
	path, command, success := pingPath, []any{"PING"}, "PONG"
	if p.serving {
		path, command, success = servingPath, []any{"RING", "SERVING"}, "OK"
	}
	if p.healthSocket != "" {
		if err := askHealth(ctx, p.healthSocket, path); !errors.Is(err, errNoHealthSocket) {
			return success, err
		}
	}
	return p.node.do(ctx, command...)
}
