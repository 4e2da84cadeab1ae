package main

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"shoal/internal/node"
)

const initTimeout = 10 * time.Second

// initCommand tells a waiting node to bootstrap a cluster.
func initCommand() *cobra.Command {
	var secret string
	var secured clientTLS
	c := checked(&cobra.Command{
		Use:   "init HOST:PEERPORT",
		Short: "Tell a waiting node to bootstrap a cluster with the nodes that it can reach",
		RunE: func(c *cobra.Command, args []string) error {
			if err := fromEnvironment(c.Flags()); err != nil {
				return wrong(err)
			}
			key, err := secretFile(secret)
			if err != nil {
				return err
			}
			tls, err := secured.member()
			if err != nil {
				return wrong(err)
			}
			ctx, cancel := context.WithTimeout(c.Context(), initTimeout)
			defer cancel()
			names, err := node.Bootstrap(ctx, args[0], key, tls, realWorld())
			if err != nil {
				return err
			}
			fmt.Fprintf(c.OutOrStdout(), "bootstrapped a cluster of %d: %s\n", len(names), strings.Join(names, ", "))
			return nil
		},
	}, 1, 1, "init needs the peer address of one waiting node, host:peerport")
	c.Flags().StringVar(&secret, "cluster-secret-file", "", "`file` with the cluster secret")
	secured.add(c.Flags())
	return c
}
