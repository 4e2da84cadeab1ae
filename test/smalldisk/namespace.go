package smalldisk

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"syscall"
)

// insideVariable marks the program in the namespace. Nodes would warn of a variable that begins with SHOAL_.
const insideVariable = "TEST_HAS_SMALL_DISKS"

// ErrUnavailable means that the system does not let this user mount file systems.
var ErrUnavailable = errors.New("small file systems need Linux, and either root or user namespaces")

// Inside reports whether the program runs in its mount namespace.
func Inside() bool { return os.Getenv(insideVariable) != "" }

// Reexecute runs the program again in a mount namespace, and waits until it ends.
func Reexecute(ctx context.Context, out io.Writer) error {
	self, err := os.Executable()
	if err != nil {
		return err
	}
	for _, asUser := range []bool{os.Geteuid() != 0, true} { // root in a container may need a user namespace too
		again := exec.CommandContext(ctx, self, os.Args[1:]...)
		again.Cancel = func() error { return again.Process.Signal(syscall.SIGTERM) }
		again.Env = append(os.Environ(), insideVariable+"=1")
		again.Stdin, again.Stdout, again.Stderr = os.Stdin, out, os.Stderr
		again.SysProcAttr, err = inNamespace(asUser)
		if err == nil {
			err = again.Start()
		}
		if err == nil {
			return again.Wait()
		}
	}
	return fmt.Errorf("%w: %w", ErrUnavailable, err)
}
