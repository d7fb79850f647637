package systemd

import (
	"context"
	"strconv"
	"strings"
	"time"

	"carbonio-check/checks"
	"carbonio-check/internal/x/xslices"
)

// UnitDetails extends a unit's state with its recent history and the units that start it.
type UnitDetails struct {
	Unit
	// Type is the service type, such as "notify" or "oneshot". It is empty for units that are not services.
	Type string `json:"type,omitempty"`
	// Result is the outcome of the unit's last run, such as "success", "exit-code" or "oom-kill".
	Result string `json:"result,omitempty"`
	// Restarts is the number of automatic restarts since the unit was last started by hand.
	Restarts int `json:"restarts,omitempty"`
	// For is how long the unit has been active, or zero if that is unknown.
	For time.Duration `json:"for,omitempty"`
	// By lists the units that want, require or trigger this one. They can start this unit even if it is disabled.
	By []string `json:"by,omitempty"`
	// Triggered is set if a timer, socket or path unit starts this unit, so that this unit need not be running.
	Triggered bool `json:"triggered,omitempty"`
	PID       int  `json:"pid,omitempty"`
	// Queued is set if systemd has a job for the unit. A started unit stays inactive until its dependencies are up.
	Queued bool `json:"queued,omitempty"`
	// Skipped is set if one of the unit's conditions was not met at its last start.
	Skipped bool `json:"skipped,omitempty"`
}

// UnitDetailPropertyNames lists the properties that [ShowDetails] requests from systemctl.
const UnitDetailPropertyNames = unitStatePropertyNames + ",Type,Result,NRestarts,ActiveEnterTimestampMonotonic," +
	"WantedBy,RequiredBy,TriggeredBy,MainPID,Job,ConditionResult,ConditionTimestampMonotonic"

// ShowDetails returns the details of the named units.
func ShowDetails(ctx context.Context, host checks.Host, names ...string) ([]UnitDetails, error) {
	units, err := queryProperties(ctx, host, UnitDetailPropertyNames, names)
	uptime := Uptime(host) // It is read last, because a unit may become active during the query.
	return xslices.Map(units, func(unit unitProperties) UnitDetails { return parseUnitDetails(unit, uptime) }), err
}

// uptimeResolution is the step of /proc/uptime. A unit that has just become active gets it, because 0 means unknown.
const uptimeResolution = 10 * time.Millisecond

func parseUnitDetails(properties unitProperties, uptime time.Duration) UnitDetails {
	startedBy := strings.Fields(properties["WantedBy"] + " " + properties["RequiredBy"] + " " + properties["TriggeredBy"])
	conditionsTested := properties["ConditionTimestampMonotonic"] != "0"

	details := UnitDetails{
		Unit:      parseUnit(properties),
		Type:      properties["Type"],
		Result:    properties["Result"],
		By:        xslices.SortedUnique(startedBy),
		Triggered: properties["TriggeredBy"] != "",
		Queued:    properties["Job"] != "",
		Skipped:   conditionsTested && properties["ConditionResult"] == "no",
	}
	details.Restarts, _ = strconv.Atoi(properties["NRestarts"]) // systemd before version 235 lacks this property
	details.PID, _ = strconv.Atoi(properties["MainPID"])

	activeSince, err := strconv.ParseInt(properties["ActiveEnterTimestampMonotonic"], 10, 64)
	if err == nil && activeSince > 0 && uptime > 0 && details.Active == "active" {
		details.For = max(uptimeResolution, uptime-time.Duration(activeSince)*time.Microsecond)
	}
	return details
}

// Uptime returns the time since boot from proc_uptime(5), or zero if it cannot be read.
func Uptime(host checks.Host) time.Duration {
	content, err := host.ReadFile("/proc/uptime")
	if err != nil {
		return 0
	}

	firstField, _, _ := strings.Cut(content, " ")
	seconds, _ := strconv.ParseFloat(firstField, 64)
	return time.Duration(seconds * float64(time.Second))
}
