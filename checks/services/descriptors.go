package services

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/xslices"
)

// fileDescriptorWarnPercent is the percentage of its open-file limit at which a daemon gets a warning, because the next
// burst of clients may exhaust its file descriptors.
const fileDescriptorWarnPercent = 80

// daemonProcessNames are the kernel's names for the Carbonio processes that hold a connection for each client.
var daemonProcessNames = []string{
	"slapd", "nginx", "java", "mariadbd", "mysqld", "clamd",
	"memcached", "envoy", "consul", "beam.smp", "haproxy", "postgres",
}

var openFilesLimitPattern = regexp.MustCompile(`(?m)^Max open files +(\d+)`)

// fileDescriptorUsage is the number of file descriptors that a process has open, and its soft limit.
type fileDescriptorUsage struct {
	Process string `json:"process"`
	PID     int    `json:"pid"`
	Open    int    `json:"open"`
	Limit   int    `json:"most"`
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

		procDir := "proc/" + strconv.Itoa(process.PID)
		limits, limitsErr := host.ReadFile(procDir + "/limits")
		descriptors, listErr := fs.ReadDir(host.Files, procDir+"/fd")
		err := cmp.Or(limitsErr, listErr)
		if errors.Is(err, fs.ErrPermission) {
			return nil, err
		}

		match := openFilesLimitPattern.FindStringSubmatch(limits)
		if err != nil || match == nil {
			continue // The process has exited in the meantime.
		}
		limit, _ := strconv.Atoi(match[1])
		usages = append(usages, fileDescriptorUsage{
			Process: process.Name,
			PID:     process.PID,
			Open:    len(descriptors),
			Limit:   limit,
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
	usages, _ := result.Data()
	if len(usages) == 0 {
		return fileDescriptorsCheck.Skip(result, node, "none of the monitored server processes is running on %s", node)
	}

	var nearLimit []string
	var gotLines checks.TextLines
	for _, usage := range usages {
		if usage.Limit > 0 && usage.Open*100 >= usage.Limit*fileDescriptorWarnPercent {
			nearLimit = append(nearLimit, usage.Process)
			gotLines = append(gotLines,
				checks.Textf("%s (pid %d): %d of %d open", usage.Process, usage.PID, usage.Open, usage.Limit))
		}
	}

	if len(nearLimit) == 0 {
		return fileDescriptorsCheck.Pass(result, node, "the services on %s have enough free file descriptors", node)
	}
	return fileDescriptorsCheck.Warn(result, node,
		"services on %s are running out of file descriptors: %s", node, strings.Join(xslices.SortedUnique(nearLimit), ", ")).
		Got("%s", gotLines).
		Want("less than %d%% of the limit", fileDescriptorWarnPercent)
}
