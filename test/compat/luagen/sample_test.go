package main

import (
	"os"
	"os/exec"
	"strings"
	"testing"
)

func TestASampleOfProgramsGetsTheRepliesOfRedis(t *testing.T) {
	if _, err := exec.LookPath("redis-server"); err != nil && os.Getenv("CI") != "true" {
		t.Skip("redis-server is not installed")
	}
	var report strings.Builder
	err := run(t.Context(), options{programs: 300, shrink: 3}, &report)
	if err != nil {
		t.Fatalf("%v\n%s", err, &report)
	}
}
