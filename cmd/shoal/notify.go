package main

import "github.com/coreos/go-systemd/v22/daemon"

// notify reports the node's state to systemd. It does nothing unless a unit of Type=notify started the node.
func notify(state string) { _, _ = daemon.SdNotify(false, state) }
