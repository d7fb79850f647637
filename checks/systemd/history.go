package systemd

import (
	"context"
	"slices"
	"strconv"
	"strings"
	"time"

	"carbonio-check/checks"
)

// A UnitDetails is a unit, how it came to where it is, and what starts it.
type UnitDetails struct {
	Unit
	Type   string `json:"type,omitempty"`   // "notify", "oneshot"; empty where it is no service
	Result string `json:"result,omitempty"` // of its last run: "success", "exit-code", "oom-kill", …
	// Restarts counts how often systemd itself has started it again since somebody did.
	Restarts int `json:"restarts,omitempty"`
	// For is how long it has been active; zero where that is unknown.
	For time.Duration `json:"for,omitempty"`
	// By are the units that start it: those that want or require it, and its timers,
	// sockets and paths. What is disabled may be started by another one.
	By []string `json:"by,omitempty"`
	// Triggered: of these some are timers, sockets or paths, so that it need not run.
	Triggered bool `json:"triggered,omitempty"`
	PID       int  `json:"pid,omitempty"`
	// Queued: systemd has a job for it. A unit that was started stays inactive until all that it
	// waits for is up.
	Queued bool `json:"queued,omitempty"`
	// Skipped: at its last start a condition of the unit was not met.
	Skipped bool `json:"skipped,omitempty"`
}

// DetailProperties are what Histories asks for.
const DetailProperties = unitProperties + ",Type,Result,NRestarts,ActiveEnterTimestampMonotonic,WantedBy,RequiredBy,TriggeredBy,MainPID,Job,ConditionResult,ConditionTimestampMonotonic"

// ShowDetails asks for units by name, in one call.
func ShowDetails(ctx context.Context, host checks.Host, names ...string) ([]UnitDetails, error) {
	uptime := uptime(host)
	return show(ctx, host, DetailProperties, func(of map[string]string) UnitDetails {
		h := UnitDetails{Unit: parseUnit(of), Type: of["Type"], Result: of["Result"]}
		h.Restarts, _ = strconv.Atoi(of["NRestarts"]) // none before systemd 235
		h.PID, _ = strconv.Atoi(of["MainPID"])
		if since, err := strconv.ParseInt(of["ActiveEnterTimestampMonotonic"], 10, 64); err == nil && since > 0 && h.Active == "active" {
			h.For = max(0, uptime-time.Duration(since)*time.Microsecond)
		}
		h.Queued = of["Job"] != ""
		h.Skipped = of["ConditionResult"] == "no" && of["ConditionTimestampMonotonic"] != "0" // 0: never tested
		h.Triggered = of["TriggeredBy"] != ""
		h.By = strings.Fields(of["WantedBy"] + " " + of["RequiredBy"] + " " + of["TriggeredBy"])
		slices.Sort(h.By)
		h.By = slices.Compact(h.By)
		return h
	}, names)
}

// uptime is how long the machine has run (proc_uptime(5)); zero where that is unknown.
func uptime(host checks.Host) time.Duration {
	text, err := host.ReadFile("/proc/uptime")
	if err != nil {
		return 0
	}
	first, _, _ := strings.Cut(text, " ")
	seconds, _ := strconv.ParseFloat(first, 64)
	return time.Duration(seconds * float64(time.Second))
}
