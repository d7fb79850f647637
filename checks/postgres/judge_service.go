package postgres

import (
	"fmt"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/systemd"
)

// judgeSystemdUnits checks that Patroni starts at boot, and that no other systemd unit starts PostgreSQL.
func judgeSystemdUnits(result checks.ProbeResult[checks.NoParams, []systemd.Unit]) checks.Finding {
	node := result.Target.Name
	units, ok := result.Data()
	if !ok {
		return patroniUnitCheck.UnknownFromProbe(result, node)
	}

	var lines, competingUnits []string
	patroni := systemd.Unit{Load: systemd.LoadStateNotFound}
	for _, unit := range units {
		lines = append(lines, strings.TrimSpace(fmt.Sprintf("%s: %s %s (%s)", unit.Name, unit.File, unit.Active, unit.Sub)))
		if unit.Name == patroniUnit {
			patroni = unit
		} else if unitStartsPostgres(unit) {
			competingUnits = append(competingUnits, unit.Name)
		}
	}
	evidence := strings.Join(lines, "\n")

	var failure checks.Finding
	var want, command string
	switch {
	case len(competingUnits) > 0:
		failure = patroniUnitCheck.Fail(result, node,
			"systemd starts PostgreSQL in addition to Patroni on %s: %s", node, strings.Join(competingUnits, ", "))
		want = "disabled, and not running"
		command = "systemctl disable --now " + strings.Join(competingUnits, " ") +
			"   # Patroni's PostgreSQL is not a unit, and keeps running"
	case patroni.Load == systemd.LoadStateNotFound:
		failure = patroniUnitCheck.Fail(result, node, "%s is not installed on %s", patroniUnit, node)
		want = "enabled, running"
		command = "apt-get install -y patroni   # RHEL: dnf install patroni; then run the playbook carbonio_patroni_install again"
	case strings.HasPrefix(patroni.File, "masked"):
		failure = patroniUnitCheck.Fail(result, node, "%s is masked on %s: nothing can start it", patroniUnit, node)
		want = "enabled, running"
		command = "systemctl unmask patroni && systemctl enable --now patroni"
	case patroni.Active != "active":
		failure = patroniUnitCheck.Fail(result, node, "%s is %s on %s", patroniUnit, patroni.Active, node)
		want = "active"
		command = "systemctl enable --now patroni; journalctl -u patroni -n 50"
	case patroni.File != "enabled":
		failure = patroniUnitCheck.Fail(result, node,
			"%s is running on %s but does not start at boot: %s", patroniUnit, node, patroni.File)
		want = "enabled"
		command = "systemctl enable patroni"
	default:
		return patroniUnitCheck.Pass(result, node,
			"PostgreSQL on %s is started only by Patroni", node).Got("%s", evidence)
	}

	return failure.Got("%s", evidence).Want("%s", want).WithRemedy(checks.RunOn(node, command))
}

// unitStartsPostgres reports whether a PostgreSQL unit runs a server now or starts one at boot.
// Being active is not enough, because Ubuntu's postgresql.service is active without a process of its own.
// Its instance units run the servers.
func unitStartsPostgres(unit systemd.Unit) bool {
	isInstance := strings.Contains(unit.Name, "@")
	return unit.File == "enabled" && !isInstance || unit.Sub == "running"
}
