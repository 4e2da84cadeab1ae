//go:build !linux

package main

// wasRestored cannot detect a restore on this system: see --restored.
func wasRestored(string) (bool, error) { return false, nil }

func markOrigin(string, string) error { return nil }

const originFile = "origin"
