package postgres

// This file explains the problems of a database node by what that node knows about its own servers.

import (
	"fmt"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/shell"
	"carbonio-check/internal/xslices"
	"carbonio-check/platform"
)

// These are the names under which all modules list PostgreSQL in [checks.Finding.Units], whatever its unit is called.
const (
	serverIncidentUnit  = "postgresql"
	patroniIncidentUnit = "patroni"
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
func (nodes instancesByNode) addErrorLines(findings []checks.Finding) {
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
			isAboutServer = slices.Contains(finding.Aliases, stoppedPatroniUnitRef(node))
		}

		if isAboutServer && len(finding.Units) == 0 && (finding.Vantage == node || data.FailedUnit != "") {
			finding.Units = []string{patroniIncidentUnit}
		}
		if isAboutServer {
			finding.ErrorLines = data.ErrorLines.Shown()
		}
	}
}

// explainDownServer returns the failure of a PostgreSQL without Patroni, with its reason if the node knows it.
func (d instancesData) explainDownServer(node string, failure checks.Finding) checks.Finding {
	hasPort := slices.ContainsFunc(d.Instances, func(i instance) bool { return i.Port == postgresPort })

	switch {
	case d.FailedUnit != "":
		remedy := checks.Fixf("Correct the error in PostgreSQL's log.").RunOn(node, "%s", showServerLogCommand).Repeatable()
		failure.Message = checks.Textf("PostgreSQL on %s has failed (%s)", node, d.FailedUnit)
		if d.PortHolder != "" {
			remedy = checks.Fixf("Stop and disable the program that is using PostgreSQL's port. This shows its process.").
				RunOn(node, "ss -ltnp 'sport = :%d'", postgresPort).
				Repeatable()
			failure.Message = checks.Textf("PostgreSQL on %s has failed, and %s is using its port 5432", node, d.PortHolder)
			failure.ExplainsUnits = true
		}
		return failure.WithRemedy(remedy.Then(checks.Fixf("Then restart it.").RunOn(node, "systemctl restart %s", d.FailedUnit)))

	case len(d.Instances) > 0 && !hasPort:
		failure.Message = checks.Textf("no PostgreSQL on %s is configured for port 5432, but %s", node, describeInstances(d.Instances))
		failure.ExplainsUnits = true
		return failure.WithRemedy(checks.Fixf("Set the port of the cluster that holds Carbonio's databases to %d with pg_conftool, "+
			"and restart that cluster. This lists the clusters.", postgresPort).
			RunOn(node, "%s", listInstancesCommand).
			Repeatable())
	}
	return failure
}

// describeInstances returns a text such as "the cluster 15/main has port 5433".
func describeInstances(instances []instance) string {
	return strings.Join(xslices.Map(instances, func(i instance) string {
		return fmt.Sprintf("the cluster %s/%s has port %d", i.Version, i.Name, i.Port)
	}), " and ")
}

// databaseUsers are the components that do not work without a database of their own.
var databaseUsers = []platform.Component{
	platform.ComponentDBConnector, platform.ComponentFiles, platform.ComponentTasks, platform.ComponentChats,
}

// judgeMissingDatabases returns the finding for a server that has none of Carbonio's databases. The usual reason is an
// upgrade that has created a new, empty server, so the remedy must not start the services on new databases.
func (c clusterState) judgeMissingDatabases(result loginResult, data sqlSessionData) checks.Finding {
	node := result.Target.Node
	others := xslices.Filter(c.instances[node].Instances, func(i instance) bool { return i.Port != postgresPort })

	isNeeded := slices.ContainsFunc(c.scope.Topology.Nodes, func(n platform.Node) bool { return n.Has(databaseUsers...) })
	isEmpty := !slices.ContainsFunc(data.Databases, func(d databaseOwnership) bool { return strings.HasPrefix(d.Name, "carbonio") })
	newFinding := databaseOwnersCheck.Warn
	if isNeeded && isEmpty {
		newFinding = databaseOwnersCheck.Fail
	}

	finding := newFinding(result, clusterTarget, "PostgreSQL has no Carbonio database")
	remedy := checks.Fixf("Look for another PostgreSQL cluster that holds the databases, and for a disk that is not mounted.").
		RunOn(node, "%s\nfindmnt --real", shell.PerOS(listInstancesCommand, shell.Commandf("ls -ld /var/lib/pgsql/*/data")))
	if len(others) > 0 {
		finding = newFinding(result, clusterTarget, "PostgreSQL on port 5432 has no Carbonio database, but %s", describeInstances(others))
		remedy = checks.Fixf("Check whether the other cluster holds the databases.").RunOn(node, "%s", listInstancesCommand)
		for _, other := range others {
			remedy = remedy.RunOn(node, "%s", psql("-p %d -l", other.Port))
		}
	}

	finding.MayBeConsequence = true
	return finding.
		Got("none").
		Want("%s", formatNames(carbonioDatabases)).
		CausedBy(dataDiskRef(node)).
		WithRemedy(remedy.Repeatable().Then(checks.Fixf("If another cluster holds them, stop the empty one, swap the ports of " +
			"the two, and restart the one with the data. Run the bootstrap commands, such as carbonio-files-db-bootstrap, " +
			"only on a new installation, because they create empty databases.")))
}
