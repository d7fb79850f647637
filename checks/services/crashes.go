package services

// This file finds the services that have crashed and that systemd has restarted. Their state shows nothing afterward,
// and a restart by hand or a reboot resets systemd's counter, so the journal is the source.

import (
	"context"
	"fmt"
	"io/fs"
	"slices"
	"strings"
	"time"

	"carbonio-check/checks"
	"carbonio-check/internal/model/checkid"
	"carbonio-check/internal/model/fault"
	"carbonio-check/internal/model/headline"
	"carbonio-check/internal/model/mark"
	"carbonio-check/internal/model/programs"
	"carbonio-check/internal/read/errorlines"
	"carbonio-check/internal/read/journal"
	"carbonio-check/internal/read/runstate"
	"carbonio-check/internal/words/english"
	"carbonio-check/internal/x/lazyregexp"
	"carbonio-check/internal/x/xslices"
)

const (
	// crashPeriod is how long a crash is reported. It exceeds the time between two runs of a daily timer.
	crashPeriod = 26 * time.Hour
	// settlingPeriod is how long after the start or stop of any Carbonio service an exit with an error is no crash.
	// Services exit to wait for Consul, LDAP or each other. The message broker's start may take this long.
	settlingPeriod = 10 * time.Minute
	// maxRestartDelay is how soon after a failure its restart must follow. Carbonio's units wait 3 to 15 seconds.
	maxRestartDelay = 2 * time.Minute
	maxCrashEntries = 5000
)

// A crash describes the latest crash of a unit.
type crash struct {
	At time.Time
	// Result is systemd's word for the failure, such as "signal" or "exit-code".
	Result string
	// Status is the signal or exit status of the main process, such as "9/KILL". It may be empty.
	Status string `json:",omitempty"`
	// Count is the number of the unit's crashes in the crashPeriod.
	Count int
	// ErrorLines are empty if the unit has ended again or has logged much since.
	ErrorLines errorlines.Lines `json:"error_lines,omitempty"`
}

// crashesByUnit maps a unit, without its suffix, to its latest crash.
type crashesByUnit map[string]crash

// unitEventPattern matches systemd's messages about the end and the restart of a service (src/core/service.c and unit.c).
// It captures the unit, and the exit status or the result.
var unitEventPattern = lazyregexp.New(
	`^(\S+)\.service: (?:Main process exited, code=\w+, status=([\w/+-]{1,30})|Failed with result '([a-z-]{1,30})'|Scheduled restart job)`)

// startOrStopPattern matches systemd's messages about a job, which name the unit only by its description.
var startOrStopPattern = lazyregexp.New(`^(?:Starting|Started|Stopping) `)

func observeCrashes(ctx context.Context, host checks.Host, _ targetWithoutParams) (crashesByUnit, error) {
	files, err := listUnitFiles(host)
	if err != nil {
		return nil, err
	}

	// A service that a timer starts is left out, because its starts would hide the crashes of the others.
	units := xslices.Filter(xslices.SortedUnique(files), func(file string) bool {
		name, isService := strings.CutSuffix(file, ".service")
		return isService && isCarbonioUnitFile(file) && !slices.Contains(files, name+".timer")
	})
	if len(units) == 0 || len(units) > maxUnits {
		return nil, nil // The probe of the units reports that.
	}

	if host.Machine.UID() != 0 {
		return nil, fmt.Errorf("%w: only root can read systemd's part of the journal", fs.ErrPermission)
	}

	excerpt, err := journal.Read(ctx, host, journal.Query{
		Matches:    append(xslices.Map(units, func(unit string) string { return "UNIT=" + unit }), "_PID=1"),
		Period:     crashPeriod + settlingPeriod,
		MaxEntries: maxCrashEntries,
	})
	crashes := findCrashes(excerpt, time.Now().Add(-crashPeriod))
	crashes.addErrorLines(ctx, host)
	return crashes, err
}

// addErrorLines adds the errors with which the units have crashed, as far as they can be read in time. It reads only the
// journal, because a log file also has the lines of the new run.
func (c crashesByUnit) addErrorLines(ctx context.Context, host checks.Host) {
	ctx, cancel := checks.WithTimeFraction(ctx, 0.5)
	defer cancel()

	for unit, latest := range c {
		run := errorlines.LastEndedRun(ctx, host, unit)
		if run.HasFailed && run.Ended.Sub(latest.At).Abs() <= runstate.Margin {
			run.Entries = slices.DeleteFunc(run.Entries, journal.Entry.IsFromSystemd) // The crash has their content.
			latest.ErrorLines = errorlines.OfRun(ctx, host, errorlines.Source{Unit: unit}, run)
			c[unit] = latest
		}
	}
}

// findCrashes returns the crashes since the given time after which systemd has scheduled a restart. It schedules none
// after a stop or restart that somebody has requested, however the service ends.
func findCrashes(excerpt journal.Excerpt, since time.Time) crashesByUnit {
	var lastStartOrStop time.Time
	if excerpt.IsCut && len(excerpt.Entries) > 0 {
		lastStartOrStop = excerpt.Entries[0].At
	}

	crashes := crashesByUnit{}
	latestEnds := map[string]crash{}
	for _, entry := range excerpt.Entries {
		match := unitEventPattern.FindStringSubmatch(entry.Message())
		if match == nil {
			if startOrStopPattern.MatchString(entry.Message()) {
				lastStartOrStop = entry.At
			}
			continue
		}

		switch unit, status, result := match[1], match[2], match[3]; {
		case status != "":
			latestEnds[unit] = crash{Status: status}
		case isCrash(result, entry.At.Sub(lastStartOrStop)):
			latestEnds[unit] = crash{At: entry.At, Result: result, Status: latestEnds[unit].Status}
		case result != "":
			delete(latestEnds, unit)
		default:
			if end := latestEnds[unit]; end.At.After(since) && entry.At.Sub(end.At) <= maxRestartDelay {
				end.Count = crashes[unit].Count + 1
				crashes[unit] = end
			}
			delete(latestEnds, unit)
		}
	}
	return crashes
}

// isCrash reports whether a result is a crash, given the time since any service was started or stopped. The other
// results, such as "timeout", are those of a start that has failed (systemd.exec(5), $SERVICE_RESULT).
func isCrash(result string, settledFor time.Duration) bool {
	return slices.Contains([]string{"signal", "core-dump", "watchdog", "oom-kill"}, result) ||
		result == "exit-code" && settledFor > settlingPeriod
}

// mayBeOOMKill reports whether the kernel may have killed the service. systemd knows that only with cgroup v2. A shell
// whose program is killed exits with 137.
func (c crash) mayBeOOMKill() bool {
	return c.Result == "oom-kill" || c.Status == "9/KILL" || strings.HasPrefix(c.Status, "137/")
}

// judgeCrashes returns a warning for each service that has crashed, unless its failures are being reported anyway.
func (n *nodeServices) judgeCrashes() []checks.Finding {
	var findings []checks.Finding
	for _, service := range n.services {
		if latest, hasCrashed := n.crashes[service.Unit]; hasCrashed && !service.hasFailed() && service.recoveredFor == 0 {
			findings = append(findings, n.judgeCrash(service.Unit, latest))
		}
	}
	return findings
}

// judgeCrash returns the warning for a crash. Its target is not the unit's, which belongs to the unit's present state.
func (n *nodeServices) judgeCrash(unit string, latest crash) checks.Finding {
	// The time is no amount, so that another crash changes the finding.
	at := latest.At.UTC().Format(time.DateTime + " UTC")
	until := latest.At.Add(time.Second).UTC().Format(time.DateTime + " UTC")

	remedy := checks.Fixf("Find the cause in the log. This warning ends %d hours after the crash.", int(crashPeriod.Hours())).
		InspectHere("journalctl -u %s --until %s -n 50", unit, until)
	if files := programs.ByUnit(unit).Logs; len(files) > 0 {
		remedy = remedy.Then(checks.Fixf("The service also writes to %s.",
			xslices.Map(files, func(file programs.Log) string { return file.Path })))
	}

	reported := "result " + latest.Result
	if latest.Status != "" {
		reported += ", status " + latest.Status
	}

	finding := unitsCheck.Warn(n.provenance().AcceptPartial(), checks.ServiceTarget("crash of "+unit, n.Node),
		"%s on %s crashed at %s, and systemd restarted it", unit, n.Node, at).
		Got("%s (%s in %d hours)", reported, checks.Amount(english.Times(latest.Count)), int(crashPeriod.Hours())).
		Want("a service that runs without failures").
		WithRemedy(remedy)
	if latest.mayBeOOMKill() {
		finding = finding.CausedBy(fault.Ref(checkid.SystemOOMKills, n.Node))
	}

	finding.ErrorLines = latest.ErrorLines.Shown()
	finding.Marks.Add(mark.Event)
	return headline.Unit(unit).Mark(finding, "crashed and restarted", "runs again")
}
