package postgres

// This file collects what explains a local PostgreSQL that does not work: its errors, and other servers on the node.

import (
	"context"
	"io/fs"
	"slices"
	"strings"
	"time"

	"carbonio-check/checks"
	"carbonio-check/checks/systemd"
	"carbonio-check/internal/model/programs"
	"carbonio-check/internal/read/errorlines"
	"carbonio-check/internal/read/journal"
	"carbonio-check/internal/read/runstate"
	"carbonio-check/internal/x/lazyregexp"
	"carbonio-check/internal/x/xslices"
)

const (
	maxInstances      = 16
	maxJournalEntries = 1000
	// fatalLinesPeriod is enough for a lasting fault, because Patroni and a replica retry every few seconds.
	fatalLinesPeriod = 2 * time.Minute
)

// instancesData describes the PostgreSQL servers of the local node.
type instancesData struct {
	Instances []instance `json:"instances,omitempty"`
	// FailedUnit is the unit that has failed to run the server, if there is one.
	FailedUnit string           `json:"failed_unit,omitempty"`
	ErrorLines errorlines.Lines `json:"error_lines,omitempty"`
	// PortHolder is the program that listens on PostgreSQL's port while the unit has failed.
	PortHolder string `json:"port_holder,omitempty"`
	// Consul holds the last error that a running Patroni got from Consul.
	Consul struct {
		ErrorLines errorlines.Lines `json:"error_lines,omitempty"`
	} `json:"consul,omitzero"`
}

// An instance is a server with its data directory, which PostgreSQL calls a cluster.
type instance struct {
	Version string `json:"version"`
	// Name is empty unless Ubuntu's postgresql-common manages the server.
	Name string `json:"name"`
	// Port is 0 if it is unknown.
	Port      int           `json:"port"`
	Directory string        `json:"directory,omitempty"`
	State     instanceState `json:"state,omitempty"`
}

// An instanceState is empty if the data directory cannot be read.
type instanceState string

const (
	instanceRunning instanceState = "running"
	instanceStopped instanceState = "stopped"
)

func (i instance) unit() string { return "postgresql@" + i.Version + "-" + i.Name + ".service" }

// observeInstances returns the local servers, and the errors of the failed unit or else those of a running Patroni.
func observeInstances(ctx context.Context, host checks.Host, target parameterlessTarget) (instancesData, error) {
	data := instancesData{Instances: listInstances(host)}
	units, err := observeUnits(ctx, host, target)
	if err != nil {
		return data, err
	}

	source := errorlines.Source{Unit: programs.Patroni.UnitFile(), Files: listServerLogs(host)}
	if slices.ContainsFunc(units, func(unit systemd.Unit) bool {
		return unit.Name == programs.Patroni.UnitFile() && unit.Active == "active"
	}) {
		data.ErrorLines = errorlines.RecentFatal(ctx, host, source, fatalLinesPeriod)
		if len(data.ErrorLines) == 0 {
			node, _ := runstate.Read(ctx, host, programs.Patroni) // The lines only explain other findings.
			data.ErrorLines = node.CrashLines(programs.Patroni)
		}
		data.Consul.ErrorLines = readLastConsulError(ctx, host)
		return data, nil
	}

	if i := slices.IndexFunc(units, data.isFailedServerUnit); i >= 0 {
		data.FailedUnit, source.Unit = units[i].Name, units[i].Name
		data.ErrorLines, _ = errorlines.OfFailedRun(ctx, host, source)

		listeners, _ := host.Machine.Listeners(ctx) // Without them, the holder stays unknown.
		data.PortHolder = haproxyPortOwners(listeners)[postgresPort]
	}
	return data, nil
}

// consulErrorPattern matches the exceptions of Patroni's client for Consul. Patroni's own errors around them give no reason,
// and its journal also has those of PostgreSQL, which may quote users.
var consulErrorPattern = lazyregexp.New(`^(?:consul|patroni\.dcs\.consul|urllib3\.exceptions)\.[\w.]+: `)

// readLastConsulError returns the reason for Patroni's last failed request to Consul, if there was one lately.
func readLastConsulError(ctx context.Context, host checks.Host) errorlines.Lines {
	query := journal.Query{Unit: programs.Patroni.UnitFile(), Period: fatalLinesPeriod, MaxEntries: maxJournalEntries}
	excerpt, _ := journal.Read(ctx, host, query) // The error only explains a finding.

	for _, entry := range slices.Backward(excerpt.Entries) {
		// Patroni wraps each reason in a ConsulError with a fixed text.
		if line := entry.Message(); consulErrorPattern.MatchString(line) && !strings.Contains(line, ".ConsulError: ") {
			// Each agent that forwards the request adds these words, so the members' lines would differ.
			return errorlines.Last(ctx, host, []string{strings.ReplaceAll(line, "rpc error making call: ", "")})
		}
	}
	return nil
}

// isFailedServerUnit reports whether a unit has failed that should serve PostgreSQL's port.
func (d instancesData) isFailedServerUnit(unit systemd.Unit) bool {
	hasOtherPort := slices.ContainsFunc(d.Instances, func(i instance) bool { return i.unit() == unit.Name && i.Port != postgresPort })
	return !hasOtherPort && stateOf(unit) == runstate.Crashing
}

func stateOf(unit systemd.Unit) runstate.State {
	return runstate.OfUnit(systemd.UnitDetails{Unit: unit})
}

// listServerLogs returns the log files of PostgreSQL. On RHEL there is one for each day of the week.
func listServerLogs(host checks.Host) []programs.Log {
	onUbuntu, _ := fs.Glob(host.Files, "var/log/postgresql/postgresql-*-main.log")
	onRHEL, _ := fs.Glob(host.Files, "var/lib/pgsql/*/data/log/postgresql-*.log")

	paths := append(onUbuntu, onRHEL...)
	return xslices.Map(paths[:min(len(paths), maxInstances)], func(name string) programs.Log { return programs.Log{Path: name} })
}
