//go:build !unix

package main

import "log/slog"

func abortOnPanic() {}

func surviveHangups(*slog.Logger) (stop func()) { return func() {} }
