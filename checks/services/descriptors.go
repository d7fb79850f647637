package services

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strconv"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/model/headline"
	"carbonio-check/internal/model/programs"
	"carbonio-check/internal/read/procfs"
	"carbonio-check/internal/words/english"
	"carbonio-check/internal/x/lazyregexp"
	"carbonio-check/internal/x/xslices"
)

// fileDescriptorWarnPercent is the percentage of its open-file limit at which a daemon gets a warning, because the next
// burst of clients may exhaust its file descriptors.
const fileDescriptorWarnPercent = 80

// daemonProcessNames are the kernel's names for the Carbonio processes that hold a connection for each client.
// PostgreSQL is not one of them. It starts a process for each client, which keeps files open up to the limit on
// purpose, and closes the least recently used one when it needs another.
var daemonProcessNames = []string{
	"slapd", "nginx", "java", "mariadbd", "mysqld", "clamd",
	"memcached", "envoy", "consul", "beam.smp", "haproxy",
}

// zmcontrolProcessNames are the daemons that zmcontrol starts as the user zextras, on systems where they have no units.
var zmcontrolProcessNames = []string{"slapd", "nginx", "java", "mariadbd", "mysqld", "clamd", "memcached"}

// serviceCgroupPattern matches the system service in /proc/PID/cgroup, with either version of control groups.
var serviceCgroupPattern = lazyregexp.New(`(?m)^\d+:(?:name=systemd)?:/system\.slice(?:/[^/\n]+\.slice)*/([^/\n]+\.service)(?:/|$)`)

// fileDescriptorUsage is the number of file descriptors that a process has open, and its soft limit.
type fileDescriptorUsage struct {
	Process string `json:"process"`
	PID     int    `json:"pid"`
	Open    int    `json:"open"`
	Limit   int    `json:"most"`
	// Unit is the systemd service that sets the limit. It is empty if there is none, and in observations of 0.3.0.
	Unit string `json:"unit,omitempty"`
}

// remedy returns the steps that raise the limit of the process.
func (u fileDescriptorUsage) remedy() checks.Remedy {
	switch {
	case u.Unit != "":
		return unitFileLimitRemedy(u.Unit)
	case slices.Contains(zmcontrolProcessNames, u.Process):
		return zextrasFileLimitRemedy
	}
	return fileDescriptorsCheck.Remedy
}

var zextrasFileLimitRemedy = checks.Fixf("Raise the open file limit of the zextras user, then restart the service. " +
	"Carbonio sets the limit to 524288 in the file below.").
	InspectHere("cat /etc/security/limits.d/10-carbonio.conf")

func unitFileLimitRemedy(unit string) checks.Remedy {
	return checks.Fixf("Raise LimitNOFILE in a drop-in file for %s, then restart the service. "+
		"This command shows the current limit.", unit).
		InspectHere("systemctl show -p LimitNOFILESoft %s", unit)
}

// findLimitingUnit returns the systemd service that sets the limits of a process, or "" if there is none.
// carbonio.service does not count, because it only runs zmcontrol, whose services get the limits of the user zextras.
func findLimitingUnit(host checks.Host, procDir string) string {
	if unit := readServiceUnit(host, procDir); unit != programs.InitScriptUnit {
		return unit
	}
	return ""
}

// readServiceUnit returns the systemd service of the process with the given directory in /proc, or "" if it has none.
func readServiceUnit(host checks.Host, procDir string) string {
	cgroups, _ := host.ReadFile(procDir + "/cgroup") // Without the file, the unit stays unknown.
	if match := serviceCgroupPattern.FindStringSubmatch(cgroups); match != nil {
		return match[1]
	}
	return ""
}

// observeFileDescriptors returns the descriptor usage of each daemon, from proc_pid_fd(5) and proc_pid_limits(5).
func observeFileDescriptors(ctx context.Context, host checks.Host, _ targetWithoutParams) ([]fileDescriptorUsage, error) {
	if host.Machine.UID() != 0 {
		return nil, fmt.Errorf("%w: only root can see the open files of other users", fs.ErrPermission)
	}
	processes, err := host.Machine.Processes(ctx)
	if err != nil {
		return nil, err
	}

	usages := []fileDescriptorUsage{}
	for _, process := range processes {
		if !slices.Contains(daemonProcessNames, process.Name) || ctx.Err() != nil {
			continue
		}

		usage, err := procfs.ReadOpenFiles(host, process.PID)
		if errors.Is(err, fs.ErrPermission) {
			return nil, err
		}
		if err != nil {
			continue // The process has exited in the meantime.
		}

		usages = append(usages, fileDescriptorUsage{
			Process: process.Name,
			PID:     process.PID,
			Open:    usage.Open,
			Limit:   usage.Limit,
			Unit:    findLimitingUnit(host, "proc/"+strconv.Itoa(process.PID)),
		})
	}
	return usages, ctx.Err()
}

// judgeFileDescriptors returns a warning if any daemon is close to its limit of open files.
func judgeFileDescriptors(result checks.LocalResult[[]fileDescriptorUsage]) checks.Finding {
	node := result.Vantage
	if !result.Proof().IsComplete() {
		return fileDescriptorsCheck.UnknownFromProbe(result, node)
	}

	// Observations of 0.3.0 also list PostgreSQL.
	usages, _ := result.Data()
	usages = xslices.Filter(usages, func(usage fileDescriptorUsage) bool {
		return slices.Contains(daemonProcessNames, usage.Process)
	})
	if len(usages) == 0 {
		return fileDescriptorsCheck.Skip(result, node, "none of the monitored server processes is running on %s", node)
	}

	var nearLimit, units []string
	var gotLines checks.TextLines
	var remedy checks.Remedy
	for _, usage := range usages {
		if usage.Limit > 0 && usage.Open*100 >= usage.Limit*fileDescriptorWarnPercent {
			nearLimit = append(nearLimit, usage.Process)
			units = append(units, strings.TrimSuffix(usage.Unit, ".service"))
			gotLines = append(gotLines,
				checks.Textf("%d of %d file descriptors in use by %s (PID %d)", usage.Open, usage.Limit, usage.Process, usage.PID))
			remedy = xslices.AppendMissing(remedy, usage.remedy()...)
		}
	}

	if len(nearLimit) == 0 {
		return fileDescriptorsCheck.Pass(result, node, "each service on %s uses less than %d%% of its file descriptors", node, fileDescriptorWarnPercent)
	}
	nearLimit = xslices.SortedUnique(nearLimit)
	finding := fileDescriptorsCheck.Warn(result, node,
		"%s on %s %s running out of file descriptors",
		english.List(nearLimit), node, english.ByCount(len(nearLimit), "is", "are")).
		Got("%s", gotLines).
		Want("less than %d%% of the limit", fileDescriptorWarnPercent).
		WithRemedy(remedy)
	finding = headline.Mark(finding, nearLimit[0]+" is low on file handles", nearLimit[0]+" has file handles again")

	// A finding about several units would join their incidents, which may be unrelated.
	if units = xslices.SortedUnique(units); len(units) == 1 && units[0] != "" {
		finding.Units = units
		finding = headline.Unit(units[0]).Mark(finding, "is low on file handles", "has file handles again")
	}
	return finding
}
