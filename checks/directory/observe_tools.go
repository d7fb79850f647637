package directory

import (
	"cmp"
	"context"
	"errors"
	"io/fs"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"carbonio-check/checks"
	"carbonio-check/internal/x/lazyregexp"
	"carbonio-check/internal/x/xtime"
)

const (
	zmreplchkPath     = "/opt/zextras/libexec/zmreplchk"
	zmldapmmrtoolPath = "/opt/zextras/libexec/zmldapmmrtool"

	// maxReplchkRuns is how often zmreplchk is run while it reports a server as out of sync.
	maxReplchkRuns    = 3
	replchkRetryDelay = 2 * time.Second
)

type toolsParams struct {
	// IsOnlyServer is set if nothing is replicated. The judge then ignores the tools, and zmreplchk starts five JVMs.
	IsOnlyServer bool `json:"-"`
}

// replicationToolsData holds the output of Carbonio's own replication tools.
type replicationToolsData struct {
	// Replchk is the output of the last run of zmreplchk.
	Replchk toolOutput[[]replchkStatus] `json:"replchk"`
	// FirstReplchk is the output of the first run of zmreplchk. It is set only if there was more than one run.
	FirstReplchk []replchkStatus           `json:"before,omitempty"`
	MMRTool      toolOutput[mmrToolReport] `json:"mmrtool"`
}

// A toolOutput is the parsed output of one run of a program.
type toolOutput[T any] struct {
	Parsed T `json:"said,omitzero"`
	// FailureMessage is the program's error output, if it exited with a status other than 0.
	FailureMessage string `json:"failed,omitempty"`
	// RunError is the reason why the program could not be run.
	RunError checks.ProbeError `json:"unseen,omitzero"`
}

// A replchkStatus is the status of one server in the output of zmreplchk.
type replchkStatus struct {
	Role     string   `json:"role"` // Role is "Master" or "Replica".
	URL      string   `json:"url"`
	ServerID string   `json:"server_id,omitempty"`
	Code     int      `json:"code"`
	Status   string   `json:"status"`
	CSNs     []string `json:"csns,omitempty"`
}

// These status codes come from the source code of zmreplchk.
const (
	replchkCodeInSync    = 0
	replchkCodeOutOfSync = 6
)

func (s replchkStatus) isOutOfSync() bool { return s.Code == replchkCodeOutOfSync }

// An mmrToolReport is the output of zmldapmmrtool -q.
type mmrToolReport struct {
	ServerID   string          `json:"server_id,omitempty"`
	Agreements []syncAgreement `json:"agreements,omitempty"`
	// Error is the first error that the tool printed. The tool exits with status 0 even then.
	Error string `json:"error,omitempty"`
}

// observeReplicationTools runs zmldapmmrtool and zmreplchk at the same time, and returns their parsed output.
func observeReplicationTools(
	ctx context.Context, host checks.Host, target checks.Target[toolsParams],
) (replicationToolsData, error) {
	var data replicationToolsData
	if target.Ask.IsOnlyServer {
		// This error is shown only if the observation is judged with an inventory that has more servers.
		data.Replchk.RunError = newProbeError("only one LDAP server was known")
		data.MMRTool.RunError = data.Replchk.RunError
		return data, nil
	}

	var tools sync.WaitGroup
	tools.Go(func() { data.MMRTool = runReplicationTool(ctx, host, parseMMRTool, zmldapmmrtoolPath, "-q") })
	tools.Go(func() { data.Replchk, data.FirstReplchk = runReplchkUntilInSync(ctx, host) })
	tools.Wait()
	return data, nil
}

// runReplchkUntilInSync repeats zmreplchk while it reports a server as out of sync, up to maxReplchkRuns times.
// It returns the last output and, if there was more than one run, the first.
func runReplchkUntilInSync(ctx context.Context, host checks.Host) (toolOutput[[]replchkStatus], []replchkStatus) {
	var first []replchkStatus
	for run := 1; ; run++ {
		output := runReplicationTool(ctx, host, parseReplchk, zmreplchkPath)

		reportsLag := slices.ContainsFunc(output.Parsed, replchkStatus.isOutOfSync)
		if !reportsLag || run == maxReplchkRuns || !xtime.Sleep(ctx, replchkRetryDelay) {
			return output, first
		}
		if run == 1 {
			first = output.Parsed
		}
	}
}

// runReplicationTool runs one of Carbonio's replication tools as the user zextras, and returns its parsed output.
// Both tools exit with status 0 when they report a problem. Any other status means that the tool itself failed.
func runReplicationTool[T any](
	ctx context.Context, host checks.Host, parse func(string) T, program string, args ...string,
) toolOutput[T] {
	text, err := host.Zextras(ctx, program, args...)
	output := toolOutput[T]{Parsed: parse(text)}

	// A shell exits with 126 if a program is not executable, and with 127 if it does not exist.
	exitErr, exited := errors.AsType[*checks.ExitError](err)
	switch {
	case errors.Is(err, fs.ErrNotExist), exited && (exitErr.Code == 126 || exitErr.Code == 127):
		output.RunError = newProbeError("the program is not installed")
	case exited:
		output.FailureMessage = cmp.Or(exitErr.Stderr, exitErr.Error())
	case err != nil:
		output.RunError = checks.ClassifyError(err)
	}
	return output
}

var (
	replchkStatusPattern = lazyregexp.New(
		`^(Master|Replica): (ldaps?://\S+)(?: ServerID: ?(\S*))? Code: (\d+) Status: (.*?)(?: CSNs:)?$`)

	mmrServerIDPattern  = lazyregexp.New(`^Master Server ID: (\S+)`)
	mmrAgreementPattern = lazyregexp.New(`^rid: (\S*) URI: (\S*) TLS: ?(\S*)$`)
	mmrErrorPattern     = lazyregexp.New(`^(?i:error): (.+)$`)
)

// parseReplchk returns the servers in the output of zmreplchk, which has one line for each server, followed by one line
// for each of that server's CSNs.
func parseReplchk(text string) []replchkStatus {
	var statuses []replchkStatus
	for line := range strings.Lines(text) {
		line = strings.TrimSpace(line)

		if match := replchkStatusPattern.FindStringSubmatch(line); match != nil && len(statuses) < maxRecordedValues {
			// The error is ignored.
			// A number that is out of range becomes the largest int, which counts as an unknown code.
			code, _ := strconv.Atoi(match[4])
			statuses = append(statuses, replchkStatus{
				Role:     match[1],
				URL:      match[2],
				ServerID: match[3],
				Code:     code,
				Status:   match[5],
			})
		} else if len(statuses) > 0 && csnPattern.MatchString(line) {
			current := &statuses[len(statuses)-1]
			current.CSNs = truncateValueList(append(current.CSNs, line))
		}
	}
	return statuses
}

// parseMMRTool returns the server ID, the agreements and the first error in the output of zmldapmmrtool -q.
func parseMMRTool(text string) mmrToolReport {
	var report mmrToolReport
	for line := range strings.Lines(text) {
		line = strings.TrimSpace(line)

		if match := mmrServerIDPattern.FindStringSubmatch(line); match != nil {
			report.ServerID = match[1]
		}
		if match := mmrAgreementPattern.FindStringSubmatch(line); match != nil && len(report.Agreements) < maxRecordedValues {
			report.Agreements = append(report.Agreements, syncAgreement{RID: match[1], Provider: match[2], TLS: match[3]})
		}
		if match := mmrErrorPattern.FindStringSubmatch(line); match != nil && report.Error == "" {
			report.Error = match[1]
		}
	}
	return report
}
