//go:build unix

package main

import (
	"log/slog"
	"os"
	"os/signal"
	"runtime/debug"
	"syscall"
)

// abortOnPanic makes a panic or a fatal error of the runtime end the process with SIGABRT. Go's default is exit status
// 2, which stands for a usage error here, and which service managers are told not to restart.
func abortOnPanic() {
	if os.Getenv("GOTRACEBACK") == "crash" { // the operator chose this mode and controls core files
		return
	}
	debug.SetTraceback("crash")
	var core syscall.Rlimit // a core file would hold the data and the secrets
	if syscall.Getrlimit(syscall.RLIMIT_CORE, &core) == nil {
		core.Cur = 0
		_ = syscall.Setrlimit(syscall.RLIMIT_CORE, &core) // lowering a limit is always allowed
	}
}

// surviveHangups keeps the node running when its terminal or the reader of its log goes away, or when a script sends
// SIGHUP to have it reload. Redis ignores both signals, too.
func surviveHangups(log *slog.Logger) (stop func()) {
	signal.Ignore(syscall.SIGPIPE)
	hangups := make(chan os.Signal, 1)
	signal.Notify(hangups, syscall.SIGHUP)
	go func() {
		for range hangups {
			log.Warn("SIGHUP is ignored: change settings with CONFIG SET; certificates are reloaded without it")
		}
	}()
	return func() {
		signal.Ignore(syscall.SIGHUP)
		signal.Stop(hangups)
		close(hangups)
	}
}
