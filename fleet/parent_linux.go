package fleet

import "syscall"

// interruptWhenParentDies returns the attributes of a process that must not outlive this one, even after SIGKILL.
// The signal is SIGINT, because only then does Ansible stop its workers.
func interruptWhenParentDies() *syscall.SysProcAttr {
	return &syscall.SysProcAttr{Pdeathsig: syscall.SIGINT}
}
