package installation

// This file tells Carbonio's processes from foreign ones of the same name, such as nginx.

import (
	"errors"
	"fmt"
	"io/fs"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/packages"
	"carbonio-check/internal/x/lazyregexp"
)

// FindProcess reports whether a process runs in one of Carbonio's units, or from a file in /opt/zextras, which may have
// been deleted. Only root can see the file of another user's process.
func FindProcess(host checks.Host, process checks.Process) (Process, bool) {
	executable, err := fs.ReadLink(host.Files, fmt.Sprintf("proc/%d/exe", process.PID))
	if errors.Is(err, fs.ErrNotExist) {
		return Process{}, false // Most processes of a new server are the kernel's threads, which have no executable.
	}

	if unit := UnitOf(host, process.PID); packages.IsCarbonioName(unit) {
		return Process{Name: process.Name, Unit: unit}, true
	}
	return Process{Name: process.Name}, strings.HasPrefix(executable, "/opt/zextras/")
}

// cgroupUnitPattern matches the outermost unit in /proc/PID/cgroup, with either version of control groups:
//
//	0::/system.slice/nginx.service
//	1:name=systemd:/system.slice/system-postfix.slice/postfix@-.service
var cgroupUnitPattern = lazyregexp.New(`(?m)^\d+:(?:name=systemd)?:(?:/[^/\n]+\.slice)*/([^/\n]+\.(?:service|scope))(?:/|$)`)

// UnitOf returns the systemd unit in which a process runs, or "".
func UnitOf(host checks.Host, pid int) string {
	cgroups, _ := host.ReadFile(fmt.Sprintf("/proc/%d/cgroup", pid))
	if match := cgroupUnitPattern.FindStringSubmatch(cgroups); match != nil {
		return match[1]
	}
	return ""
}
