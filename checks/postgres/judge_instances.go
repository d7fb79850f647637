package postgres

// This file explains the problems of a database node by what that node knows about its own servers.

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/shell"
	"carbonio-check/internal/model/fault"
	"carbonio-check/internal/model/programs"
	"carbonio-check/internal/x/xslices"
)

var listInstancesCommand = shell.Commandf("/usr/bin/pg_lsclusters")

// instancesByNode holds the data of the nodes that have probed themselves.
type instancesByNode map[string]instancesData

func findInstances(observations checks.Observations) instancesByNode {
	instances := instancesByNode{}
	for result := range instancesProbe.Results(observations) {
		instances[result.Vantage], _ = result.Data()
	}
	return instances
}

// addErrorLines gives the problems of each server the errors that it has logged. A problem that has no unit yet is that
// of a Patroni member.
func (nodes instancesByNode) addErrorLines(findings []checks.Finding, stateSeenFrom func(vantage string) clusterState) {
	for i := range findings {
		finding := &findings[i]
		node, data := finding.Target, nodes[finding.Target]

		var isAboutServer bool
		switch finding.Check {
		case memberListAgreementCheck:
			isAboutServer = finding.Status == checks.Fail
		case replicasCheck, serverCheck:
			isAboutServer = finding.Status == checks.Fail || finding.Status == checks.Warn
		case patroniUnitCheck:
			isAboutServer = fault.StoppedPatroni.On(node).IsShownBy(finding)
		}

		if isAboutServer && len(finding.Units) == 0 && (finding.Vantage == node || data.FailedUnit != "") {
			finding.Units = []string{programs.Patroni.Unit}
		}
		if isAboutServer {
			finding.ErrorLines = data.ErrorLines.Shown()
		}

		// The errors before a failed connection only say that the previous one has ended. Once the replica streams, that
		// failure is past too.
		if i := slices.Index(finding.ErrorLines, data.lastConnectionError()); i >= 0 && finding.Check == replicasCheck {
			if stateSeenFrom(finding.Vantage).isStreaming(node) {
				i++
			}
			finding.ErrorLines = finding.ErrorLines[i:]
		}
	}
}

// lastConnectionError returns the newest logged reason why the replica could not connect to its leader, or "".
func (d instancesData) lastConnectionError() string {
	for _, line := range slices.Backward(d.ErrorLines.Shown()) {
		if strings.Contains(line, "could not connect to the primary server") {
			return line
		}
	}
	return ""
}

// explainLostConsul returns the failure of a Patroni that cannot use Consul, with its reason if the node knows it.
func (d instancesData) explainLostConsul(node string, failure checks.Finding) checks.Finding {
	failure.ErrorLines = d.Consul.ErrorLines.Shown()
	if !slices.ContainsFunc(failure.ErrorLines, func(line string) bool { return strings.Contains(line, "ACLPermissionDenied") }) {
		return failure.CausedBy(checks.PingRef(node))
	}

	failure.Message = checks.Textf("Patroni on %s cannot use the leader lock, because Consul rejects its token", node)
	return failure.WithRemedy(replaceConsulTokenRemedy(node))
}

// explainDownServer returns the failure of a PostgreSQL without Patroni, with its reason if the node knows it.
func (d instancesData) explainDownServer(node string, failure checks.Finding) checks.Finding {
	registered := xslices.Filter(d.Instances, func(i instance) bool { return i.Name != "" })
	hasPort := slices.ContainsFunc(registered, func(i instance) bool { return i.Port == postgresPort })

	switch {
	case d.FailedUnit != "":
		remedy := checks.Fixf("Read PostgreSQL's log to see why it failed, and correct the cause.").
			InspectOn(node, "%s", showServerLogCommand)
		failure.Message = checks.Textf("PostgreSQL on %s has failed (%s)", node, d.FailedUnit)
		if d.PortHolder != "" {
			remedy = checks.Fixf("Stop and disable the program that is using PostgreSQL's port. This shows its process.").
				InspectOn(node, "ss -ltnp 'sport = :%d'", postgresPort)
			failure.Message = checks.Textf("PostgreSQL on %s has failed, and %s is using its port 5432", node, d.PortHolder)
			failure.ExplainsUnits = true
		}
		return failure.WithRemedy(remedy.Then(checks.Fixf("Then restart it.").RunOn(node, "systemctl restart %s", d.FailedUnit)))

	case len(registered) > 0 && !hasPort:
		failure.Message = checks.Textf("no PostgreSQL on %s is configured for port 5432, but %s", node, describeInstances(registered))
		failure.ExplainsUnits = true
		return failure.WithRemedy(checks.Fixf("Set the port of the cluster that holds Carbonio's databases to %d with pg_conftool, "+
			"and restart that cluster. This lists the clusters.", postgresPort).
			InspectOn(node, "%s", listInstancesCommand))

	case slices.ContainsFunc(registered, func(i instance) bool { return i.Port == postgresPort && i.State == instanceRunning }):
		return failure.WithRemedy(checks.Fixf("Read PostgreSQL's log. The server is running, and must listen on 127.0.0.1, port %d.", postgresPort).
			InspectOn(node, "%s", showServerLogCommand))
	}
	return failure
}

// describeInstances returns a text such as "the cluster 15/main has port 5433".
func describeInstances(instances []instance) string {
	return strings.Join(xslices.Map(instances, func(i instance) string {
		return fmt.Sprintf("the cluster %s/%s has port %d", i.Version, i.Name, i.Port)
	}), " and ")
}

// describe returns a text such as "a running PostgreSQL 15 cluster (port 5433, /var/lib/postgresql/15/main)".
func (i instance) describe() string {
	var details []string
	if i.Port != 0 {
		details = append(details, fmt.Sprintf("port %d", i.Port))
	}
	if i.Directory != "" {
		details = append(details, i.Directory)
	}

	kind := strings.TrimSpace(string(i.State) + " PostgreSQL " + i.Version)
	return fmt.Sprintf("a %s cluster (%s)", kind, strings.Join(details, ", "))
}

// otherInstances returns the servers besides the one that answers on PostgreSQL's port with the given major version.
// The port alone does not identify that one, because a stopped server may be configured for the same port.
func (d instancesData) otherInstances(major int) []instance {
	mayAnswer := func(i instance) bool {
		return i.Version == strconv.Itoa(major) && (i.Port == postgresPort || i.Port == 0)
	}

	answering := slices.IndexFunc(d.Instances, func(i instance) bool { return mayAnswer(i) && i.State == instanceRunning })
	if answering < 0 {
		answering = slices.IndexFunc(d.Instances, mayAnswer)
	}
	if answering < 0 {
		return xslices.Filter(d.Instances, func(i instance) bool { return i.Port != postgresPort || i.State == instanceStopped })
	}
	return slices.Delete(slices.Clone(d.Instances), answering, answering+1)
}
