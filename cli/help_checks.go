package cli

// This file has the help for the arguments of the root command: outages, upgrade, and the subjects.

import (
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"carbonio-check/checks"
	"carbonio-check/internal/cli/catalogue"
	"carbonio-check/internal/cli/help"
	"carbonio-check/internal/model/remote"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/runner"
)

const outagesHelp = `Check whether mail, webmail and mail clients work on this node. The run starts no JVM,
sends no mail and contacts no external host, so it can be repeated every few minutes.

It also fails if another program of Carbonio is down, if Consul has no leader, or if a PostgreSQL,
Kafka or ZooKeeper cluster that this node belongs to has stopped, refuses writes or has two leaders.`

const outagesExamples = `  carbonio-check outages
  carbonio-check outages --changes --notify`

func writeOutagesHelp(page *help.Page, root *cobra.Command, checkIDs []string) {
	page.Introduction(outagesHelp, "carbonio-check outages [flags]", outagesExamples)
	page.CommonFlags(root, "verbose", "brief", "output", "changes", "notify", "config")
	page.Table("Its checks", []help.Row{{Text: strings.Join(checkIDs, ", ")}})
	writeFurtherHelp(page)
}

const upgradeHelp = `Check whether Carbonio on this node can be upgraded, and list the manual steps. The command
upgrades nothing, and changes no configuration. It runs the usual checks too, because a platform must be
healthy before an upgrade.`

const upgradeExamples = `  carbonio-check upgrade
  carbonio-check upgrade --to 26.6
  carbonio-check fleet -i inventory upgrade`

func writeUpgradeHelp(page *help.Page, root *cobra.Command, suite checks.Suite, selection runner.Selection) {
	page.Introduction(upgradeHelp, "carbonio-check upgrade [--to RELEASE] [flags]", upgradeExamples)
	page.CommonFlags(root, "to", "inventory", "output", "verbose")
	page.Table("Its own checks", xslices.Map(catalogue.RequestedChecks(suite, selection), newCheckRow))
	writeFurtherHelp(page)
}

// writeSubjectHelp lists the selected checks by subject, and the flags that concern them.
func writeSubjectHelp(page *help.Page, root *cobra.Command, suite checks.Suite, selection runner.Selection) {
	page.Prose("Usage: carbonio-check " + strings.Join(selection.RequestedNames(), " ") + " [flags]")

	requested := catalogue.RequestedChecks(suite, selection)
	var flagNames []string
	for _, module := range suite.Modules() {
		own := xslices.Filter(requested, func(check *checks.Check) bool { return suite.Module(check) == module })
		if len(own) == 0 {
			continue
		}

		page.Table(describeSubject(module), xslices.Map(own, newCheckRow))
		if usage := howToNameTargets[module.Name]; usage != "" {
			page.BlankLine()
			page.Prose(usage)
		}
		flagNames = append(flagNames, listFlagsOfSubject(module)...)
	}

	page.CommonFlags(root, append(flagNames, "inventory", "output", "verbose")...)
	writeFurtherHelp(page)
}

func newCheckRow(check *checks.Check) help.Row { return help.Row{Name: check.ID, Text: check.Title} }

// listFlagsOfSubject returns the names of the flags that name a subject's targets, or change its checks.
func listFlagsOfSubject(module *checks.Module) []string {
	var names []string
	if module.Name == remote.BucketSubject {
		names = append(names, "endpoint", "bucket")
	}
	if slices.ContainsFunc(remote.Clusters, func(cluster remote.Cluster) bool { return cluster.Subject == module.Name }) {
		names = append(names, "servers")
	}
	switch module.Name {
	case remote.Patroni.Subject:
		names = append(names, "user", "password-file")
	case remote.LDAP.Subject:
		names = append(names, "user", "password-file", "ca-file")
	}

	for _, setting := range module.Settings {
		if flag := setting.About().Flag; flag != "" {
			names = append(names, flag)
		}
	}
	return names
}

func writeFurtherHelp(page *help.Page) {
	page.BlankLine()
	page.Prose("To learn more about a check, run carbonio-check explain CHECK.")
	page.Prose("To see the other flags, run carbonio-check all --help.")
}

// howToNameServers returns the help for a cluster that can be checked only on its nodes.
func howToNameServers(subject string) string {
	return "Run it on one of the servers, which finds the others. To name them yourself, add -i INVENTORY. " +
		"From another machine, run carbonio-check fleet " + subject + " -i INVENTORY."
}

// howToQuery returns the help for a cluster that can be checked from any machine.
func howToQuery(cluster remote.Cluster, whichServers string) string {
	return fmt.Sprintf("On one of the servers, it finds the others. From any other machine, give an inventory (-i) or "+
		"name the servers:\n\n  %s\n\n%s In HOST:PORT, the port is that of %s, by default %d.",
		cluster.Example(), whichServers, cluster.PortName, cluster.DefaultPort)
}

func howToAddLogin(cluster remote.Cluster) string {
	return "\n\nFrom another machine, some checks need a login. With --servers, add --user and --password-file. With an inventory, set " +
		cluster.LoginSetting() + ` in a configuration (-c); see "Add a login" in docs/configuration.md.`
}

// howToNameTargets says, by subject, how to name the servers or files that it checks.
var howToNameTargets = map[string]string{
	"directory": howToQuery(remote.LDAP, "Name every server.") + howToAddLogin(remote.LDAP),
	"mesh":      howToNameServers("consul"),
	"postgres": howToQuery(remote.Patroni, "One member is enough, but Patroni forgets a dead one unless you name it.") +
		howToAddLogin(remote.Patroni),
	"zookeeper": howToNameServers("zookeeper"),
	"kafka":     howToQuery(remote.Kafka, "One broker is enough."),
	"certificate": "The deployed certificates are found automatically. To check other files, pass a configuration with -c that has this line:\n\n" +
		"  certificate: {certificate: commercial.crt, key: commercial.key, chain: ca.crt}",
	"s3": "To name a bucket, set s3 in a configuration (-c). Or export AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, and run this on any machine:\n\n  " +
		remote.ExampleFor("s3") + "\n\nTo measure its speed, add --benchmark.",
	"loadbalancer": "To name the load balancer, set loadbalancer in a configuration (-c).",
}
