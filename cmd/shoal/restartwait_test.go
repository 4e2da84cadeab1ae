package main

import (
	"bytes"
	"context"
	"strings"
	"testing"

	"github.com/spf13/cobra"
)

// cancellingOutput ends a command's context once the command has printed something.
type cancellingOutput struct {
	text   bytes.Buffer
	cancel context.CancelFunc
}

func (o *cancellingOutput) Write(b []byte) (int, error) {
	o.cancel()
	return o.text.Write(b)
}

// The map has been forced, so a script must not take the end of the wait for a failure and repeat the command.
func TestRingForceSucceedsAlthoughTheNodeIsStillRestarting(t *testing.T) {
	addr := scriptedNode(t, map[string]string{
		"RING STATUS JSON": bulkReply(`{"epoch":7}`),
		"RING FORCE B":     bulkReply("forced\n"),
	})
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	out, command := &cancellingOutput{cancel: cancel}, ringCommand()
	command.SetArgs([]string{"force", "b", "--at", addr})
	command.SetOut(out)
	err := command.ExecuteContext(ctx)
	if said := out.text.String(); err != nil || !strings.HasPrefix(said, "forced\nnodes are still restarting") {
		t.Fatalf("shoal ring force says %q, with the error %v", said, err)
	}
}

func TestRingForceWaitsForEverySurvivor(t *testing.T) {
	for progress, restarted := range map[string]bool{"settled:0\nsilent:1\n": false, "settled:0\nsilent:0\n": true} {
		addr := scriptedNode(t, map[string]string{
			"RING STATUS JSON": bulkReply(`{"epoch":8}`),
			"RING PROGRESS":    bulkReply(progress),
		})
		ask := addClientFlags(&cobra.Command{})
		ask.at = addr
		limit := restartWait
		if !restarted {
			limit = 3 * restartPollEvery
		}
		ctx, cancel := context.WithTimeout(t.Context(), limit)
		if got := awaitRestart(ctx, ask, 7); got != restarted {
			t.Errorf("with the progress %q, the wait reports %v", progress, got)
		}
		cancel()
	}
}
