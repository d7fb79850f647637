//go:build !linux

package fleet

import "syscall"

// interruptWhenParentDies returns nil, because only Linux can signal a process when its parent dies.
func interruptWhenParentDies() *syscall.SysProcAttr { return nil }
