package postgres

// This file judges the databases that a server lacks. The usual reason is an upgrade that has created a new, empty
// cluster. A bootstrap would then start the services on empty databases, so it needs evidence that there never was one.

import (
	"cmp"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/shell"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

// databaseUsers are the components that do not work without a database of their own.
var databaseUsers = []platform.Component{
	platform.ComponentDBConnector, platform.ComponentFiles, platform.ComponentTasks, platform.ComponentChats,
}

// An expectedDatabase is the database of an installed service, with what Consul knows about it.
type expectedDatabase struct {
	bootstrapRecord
	connector     string
	connectorNode string
}

func (d expectedDatabase) name() string { return cmp.Or(d.Database, d.connector) }

func (d expectedDatabase) wasBootstrapped() bool { return d.Database != "" }

// findExpectedDatabases returns the databases of the services that are installed together with their connector. If the
// connector's nodes disagree, a stored name outweighs a missing one.
func findExpectedDatabases(scope checks.Scope, observations checks.Observations) []expectedDatabase {
	var databases []expectedDatabase
	for _, service := range bootstrappedServices {
		var found expectedDatabase
		for result := range bootstrapsProbe.Results(observations) {
			data, _ := result.Data()
			record, isSetUp := data[service.connector()]
			if isSetUp && (found.bootstrapRecord == bootstrapRecord{} || record.Database != "") {
				found = expectedDatabase{record, service.connector(), result.Vantage}
			}
		}

		if found.connector != "" && len(scope.Topology.NodesWith(service.component)) > 0 {
			databases = append(databases, found)
		}
	}
	return databases
}

// judgeMissingDatabases returns a finding and true if the server lacks the database of an installed service, or has
// none of Carbonio's databases.
func (c clusterState) judgeMissingDatabases(result loginResult, data sqlSessionData) (checks.Finding, bool) {
	exists := func(name string) bool {
		return slices.ContainsFunc(data.Databases, func(d databaseOwnership) bool { return d.Name == name })
	}
	missing := xslices.Filter(c.expectedDatabases, func(d expectedDatabase) bool { return !exists(d.name()) })
	lost := xslices.Filter(missing, expectedDatabase.wasBootstrapped)

	// A missing record proves nothing if Consul was set up again. Another service's record and database rule that out.
	isConsulIntact := slices.ContainsFunc(c.expectedDatabases, expectedDatabase.wasBootstrapped)
	areAllNew := isConsulIntact && xslices.All(missing, func(d expectedDatabase) bool { return d.IsAbsent })

	var problem checks.Text
	var isFailure bool
	wanted := xslices.Map(missing, expectedDatabase.name)
	switch {
	case len(missing) > 0 && areAllNew:
		return databaseOwnersCheck.Warn(result, clusterTarget,
			"a newly added service still lacks its database (%s)", formatNames(wanted)).
			Want("%s", formatNames(wanted)).
			WithRemedy(bootstrapRemedy(missing)), true
	case len(lost) > 0:
		wanted = xslices.Map(lost, expectedDatabase.name)
		problem = checks.Textf("lacks %s that Carbonio has set up before (%s)", checks.CountOf(len(lost), "database"), formatNames(wanted))
		isFailure = true
	case !slices.ContainsFunc(carbonioDatabases, exists):
		wanted = carbonioDatabases
		problem = checks.Textf("has no Carbonio database")
		isFailure = slices.ContainsFunc(c.scope.Topology.Nodes, func(n platform.Node) bool { return n.Has(databaseUsers...) }) &&
			!slices.ContainsFunc(data.Databases, func(d databaseOwnership) bool { return strings.HasPrefix(d.Name, "carbonio") })
	case len(missing) > 0:
		problem = checks.Textf("lacks the database of an installed service (%s)", formatNames(wanted))
	default:
		return checks.Finding{}, false
	}

	newFinding := databaseOwnersCheck.Warn
	if isFailure {
		newFinding = databaseOwnersCheck.Fail
	}

	node := result.Target.Node
	others := c.instances[node].otherInstances(majorVersion(data.Version))
	finding := newFinding(result, clusterTarget, "PostgreSQL %s", problem)
	if len(others) > 0 {
		finding = newFinding(result, clusterTarget, "PostgreSQL on port 5432 %s, but %s also has %s",
			problem, node, strings.Join(xslices.Map(others, instance.describe), " and "))
	}

	present := xslices.Map(data.Databases, func(d databaseOwnership) string { return d.Name })
	finding.MayBeConsequence = true
	return finding.
		Got("%s", cmp.Or(formatNames(xslices.Filter(present, isUsedByCarbonio)), "none")).
		Want("%s", formatNames(wanted)).
		CausedBy(dataDiskRef(node)).
		WithRemedy(findDatabasesRemedy(node, others, len(lost) > 0)), true
}

// findDatabasesRemedy returns the commands that look for missing databases. They change nothing.
func findDatabasesRemedy(node string, others []instance, haveExisted bool) checks.Remedy {
	remedy := checks.Fixf("Look for another PostgreSQL cluster that holds the databases, and for a disk that is not mounted.").
		InspectOn(node, "%s\nfindmnt --real", shell.PerOS(listInstancesCommand, shell.Commandf("ls -ld /var/lib/pgsql/*/data")))
	if len(others) > 0 {
		remedy = checks.Fixf("Check whether the other cluster holds the databases.").
			InspectOn(node, "%s", shell.Lines(xslices.Map(others, instance.listDatabasesCommand)...))
	}

	remedy = remedy.Then(checks.Fixf("If another cluster holds the databases, back up both clusters, stop the one on " +
		"port 5432, and start the other on that port. Do not delete either cluster."))
	if haveExisted {
		return remedy.Then(checks.Fixf("If no cluster holds the databases, restore them from a backup. Do not bootstrap them again, because " +
			"the services would start with empty databases."))
	}
	return remedy.Then(checks.Fixf("Bootstrap a database only if its service has never been used, because the new database is empty."))
}

// listDatabasesCommand returns the command that lists the server's databases, or their sizes if it does not run.
func (i instance) listDatabasesCommand() shell.Command {
	switch {
	case i.State != instanceRunning && i.Directory != "":
		return shell.Commandf("du -sh %s/base/*", i.Directory)
	case i.State == instanceRunning && i.Port != 0:
		return psql("-p %d -l", i.Port)
	}
	return listInstancesCommand
}

// bootstrapRemedy returns the manual's commands that create the databases. The login is tested first, because a script
// stores its record in Consul even if its login fails.
func bootstrapRemedy(databases []expectedDatabase) checks.Remedy {
	remedy := checks.Fixf("Put the password of carbonio_adm into the variable DB_ADM_PWD, and create each new database.")
	for _, database := range databases {
		remedy = remedy.RunOn(database.connectorNode,
			"PGPASSWORD=${DB_ADM_PWD:?} psql -h 127.0.0.1 -U carbonio_adm -c '' &&\n"+
				"PGPASSWORD=$DB_ADM_PWD %s-bootstrap carbonio_adm 127.0.0.1", database.connector)
	}
	return remedy.Then(checks.Fixf("Then complete the service's installation as Carbonio's manual describes."))
}
