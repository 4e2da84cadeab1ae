package harness

import "syscall"

// EndWithParent makes the system kill the nodes when this program is killed.
func EndWithParent() *syscall.SysProcAttr { return attributes(false) }

func attributes(ownGroup bool) *syscall.SysProcAttr {
	return &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL, Setpgid: ownGroup}
}

func killGroup(leader int) { _ = syscall.Kill(-leader, syscall.SIGKILL) } // it may have just ended
