package postgres

import (
	"fmt"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/fix"
	"carbonio-check/checks/systemd"
	"carbonio-check/internal/judge/localserver"
	"carbonio-check/internal/model/fault"
	"carbonio-check/internal/model/headline"
	"carbonio-check/internal/model/programs"
	"carbonio-check/internal/read/runstate"
	"carbonio-check/internal/words/english"
	"carbonio-check/internal/words/multiline"
	"carbonio-check/internal/x/xslices"
)

// judgeSystemdUnits checks that Patroni starts at boot, and that no other systemd unit starts PostgreSQL.
func (c clusterState) judgeSystemdUnits(result checks.ProbeResult[checks.NoParams, []systemd.Unit]) checks.Finding {
	node := result.Target.Name
	units, ok := result.Data()
	if !ok {
		return patroniUnitCheck.UnknownFromProbe(result, node)
	}

	var lines []string
	var competingUnits []systemd.Unit
	patroni := systemd.Unit{Load: systemd.LoadStateNotFound}
	for _, unit := range units {
		lines = append(lines, describeUnit(unit))
		if unit.Name == programs.Patroni.UnitFile() {
			patroni = unit
		} else if unitStartsPostgres(unit) {
			competingUnits = append(competingUnits, unit)
		}
	}
	evidence := multiline.Join(lines)

	state := stateOf(patroni)
	enableAndStart := fix.EnableUnit{Unit: programs.Patroni.UnitFile(), Now: true}.Command()

	var failure checks.Finding
	var want string
	var remedy checks.Remedy
	switch {
	case len(competingUnits) > 0:
		names := xslices.Map(competingUnits, func(unit systemd.Unit) string { return unit.Name })
		failure = patroniUnitCheck.Fail(result, node,
			"systemd starts PostgreSQL on %s through %s, in addition to Patroni", node, english.List(names))
		failure = headline.Mark(failure, "systemd also starts PostgreSQL", "only Patroni starts PostgreSQL now")
		want = "disabled and not running"
		// A server is stopped only if Patroni is sure to start it again.
		remedy = disableCompetingUnitsRemedy(node, competingUnits, state == runstate.Running || c.nodeRejoinsWithoutLoss(node))
		if state == runstate.Stopped || state == runstate.Crashing {
			remedy = remedy.Then(c.startPatroniRemedy(checks.Fixf("Start Patroni."), node, fix.StartUnit{Unit: programs.Patroni.UnitFile()}.Command()))
		}
	case patroni.Load == systemd.LoadStateNotFound:
		failure = patroniUnitCheck.Fail(result, node, "%s is not installed on %s", programs.Patroni.UnitFile(), node)
		want = "enabled and running"
		remedy = checks.Fixf("Run Carbonio's carbonio_patroni_install playbook again to install and configure Patroni.")
	case strings.HasPrefix(patroni.File, "masked"):
		failure = patroniUnitCheck.Fail(result, node, "%s is masked on %s, so it cannot be started", programs.Patroni.UnitFile(), node)
		want = "enabled and running"
		remedy = checks.Fixf("Unmask Patroni, unless the node was removed from the cluster on purpose.").
			RunOn(node, "systemctl unmask %s", programs.Patroni.UnitFile()).
			Then(c.startPatroniRemedy(checks.Fixf("Then start Patroni."), node, enableAndStart))
	case state == runstate.Starting:
		return reportPatroniTransition(result, patroni, node).Got("%s", evidence)
	case state != runstate.Running:
		failure = patroniUnitCheck.Fail(result, node, "%s is not running on %s, and its state is %q", programs.Patroni.UnitFile(), node, patroni.Active).
			CausedBy(dataDiskRef(node))
		want = "active"
		remedy = c.startPatroniRemedy(checks.Fixf("Start Patroni."), node, enableAndStart).
			Then(checks.Fixf("Read Patroni's log.").InspectOn(node, "%s", showJournalCommand))
		if state == runstate.Crashing {
			remedy = checks.Fixf("Read Patroni's log to see why it failed, and correct the cause.").
				InspectOn(node, "%s", showJournalCommand).
				Then(c.startPatroniRemedy(checks.Fixf("Then start Patroni."), node, enableAndStart))
		}
	case patroni.File != "enabled":
		failure = patroniUnitCheck.Fail(result, node,
			"%s is running on %s, but it will not start at boot because it is %s", programs.Patroni.UnitFile(), node, patroni.File)
		failure = headline.Mark(failure, "Patroni won't start at boot", "Patroni now starts at boot")
		want = "enabled"
		remedy = checks.Fixf("Enable Patroni so that it starts at boot.").DoOn(node, fix.EnableUnit{Unit: programs.Patroni.UnitFile()})
	default:
		return patroniUnitCheck.Pass(result, node,
			"PostgreSQL on %s is started only by Patroni", node).Got("%s", evidence)
	}

	if state != runstate.Running {
		failure = fault.StoppedPatroni.On(node).Mark(failure)
	}
	return failure.Got("%s", evidence).Want("%s", want).WithRemedy(remedy)
}

// reportPatroniTransition returns the finding for a Patroni that systemd is starting or stopping. It explains the closed ports.
func reportPatroniTransition(basis checks.Basis, patroni systemd.Unit, node string) checks.Finding {
	finding := localserver.ReportStart(patroniUnitCheck, basis, programs.Patroni, node)

	states := runstate.Node{Units: []systemd.UnitDetails{{Unit: patroni}}}
	if states.StatusOf(programs.Patroni).Reason == runstate.Stopping {
		finding.Message = checks.Textf("Patroni on %s is stopping or restarting; check again in a minute", node)
		finding = headline.Unit(programs.Patroni.Unit).Mark(finding, "is stopping", "runs again")
	}
	return fault.StoppedPatroni.On(node).Mark(finding)
}

// describeUnit returns a sentence such as "patroni.service is enabled and active (running)".
func describeUnit(unit systemd.Unit) string {
	if unit.File == "" {
		return fmt.Sprintf("%s is %s (%s)", unit.Name, unit.Active, unit.Sub)
	}
	return fmt.Sprintf("%s is %s and %s (%s)", unit.Name, unit.File, unit.Active, unit.Sub)
}

// disableCompetingUnitsRemedy returns the commands that leave PostgreSQL to Patroni. If mayStop is set, they stop the
// units that run a server.
func disableCompetingUnitsRemedy(node string, units []systemd.Unit, mayStop bool) checks.Remedy {
	var remedy checks.Remedy
	for _, unit := range units {
		if mayStop && unit.Sub == "running" {
			remedy = remedy.Then(checks.Fixf(
				"Stop and disable %s. The database is unavailable on this node until Patroni has started it again.", unit.Name).
				DoOn(node, fix.DisableUnit{Unit: unit.Name}))
		} else {
			remedy = remedy.Then(checks.Fixf("Disable %s so that it does not start at boot.", unit.Name).
				RunOn(node, "systemctl disable %s", unit.Name))
		}
	}
	return remedy
}

// unitStartsPostgres reports whether a PostgreSQL unit runs a server now or starts one at boot.
// Being active is not enough, because Ubuntu's postgresql.service is active without a process of its own.
// Its instance units run the servers.
func unitStartsPostgres(unit systemd.Unit) bool {
	isInstance := strings.Contains(unit.Name, "@")
	return unit.File == "enabled" && !isInstance || unit.Sub == "running"
}
