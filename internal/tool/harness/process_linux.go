package harness

import "syscall"

// EndWithParent makes the system kill the nodes when this program is killed.
func EndWithParent() *syscall.SysProcAttr { return &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL} }
