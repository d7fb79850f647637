package certificate

// This file has the steps from a new certificate to the services that present it.

import (
	"slices"

	"carbonio-check/checks"
	"carbonio-check/checks/fix"
	"carbonio-check/checks/peer"
	"carbonio-check/checks/shell"
	"carbonio-check/internal/model/checkid"
	"carbonio-check/internal/model/programs"
	"carbonio-check/internal/remedy/apply"
	"carbonio-check/internal/remedy/safecmd"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

// commercialDir is where zmcertmgr keeps the deployed files. It takes the key only from there (certmgr.pl in
// carbonio-core-utils).
const commercialDir = "/opt/zextras/ssl/carbonio/commercial"

// deployRemedy returns the step that gives a bought certificate to all services of the node. The key is replaced only
// after the files have been verified, and does not stay in /tmp.
func (n nodeCertificates) deployRemedy() checks.Remedy {
	commands := []shell.Command{
		fix.AsZextras("zmcertmgr verifycrt comm /tmp/commercial.key /tmp/commercial.crt /tmp/commercial_ca.crt"),
		fix.AsZextras("%s", safecmd.BackupDirectory(commercialDir)),
		fix.AsZextras("mv /tmp/commercial.key %s/", commercialDir),
		fix.AsZextras("zmcertmgr deploycrt comm /tmp/commercial.crt /tmp/commercial_ca.crt"),
	}
	commands = append(commands, n.loadCommands(servicePurposes)...)

	remedy := checks.Fixf("Copy its key, the certificate and the CA's chain to commercial.key, commercial.crt and commercial_ca.crt in /tmp, "+
		"with the owner zextras and the mode 600. Then deploy them, and make the services load them. A restart disconnects users.").
		RunHere("%s", safecmd.Commented(commands...))
	if n.scope.Node(n.name).Has(programs.LDAP.Components...) {
		return n.asRestartOfLDAP(remedy)
	}
	return remedy
}

// servicePurposes are those for which zmcertmgr deploys.
var servicePurposes = []certPurpose{purposeProxy, purposeLDAP, purposeMailbox, purposeMTA}

// loadCommands returns the commands that make the services load their certificates, if they run on the node.
func (n nodeCertificates) loadCommands(services []certPurpose) []shell.Command {
	var commands []shell.Command
	readers := xslices.Map(services, func(service certPurpose) *programs.Program { return programsByPurpose[service] })
	for _, program := range apply.InLoadOrder(readers) {
		if program.BelongsOn(n.scope.Node(n.name)) && !n.isStopped(program) {
			commands = append(commands, program.ReloadCommand(n.scope.Vantage(n.name).OS))
		}
	}
	return commands
}

// isStopped reports whether all of a program's ports have refused the connection. Its reload would fail, and end the chain.
func (n nodeCertificates) isStopped(program *programs.Program) bool {
	ports := xslices.Filter(n.ports, func(port portResult) bool { return port.Target.Ask.Use.unit() == program.Unit })
	return len(ports) > 0 && xslices.All(ports, func(port portResult) bool {
		data, _ := port.Data()
		return data.Contact.State == peer.Refused
	})
}

// withDeployment returns a problem that only other files can correct, with the step that deploys them. The Admin Panel
// deploys those of a domain.
func (n nodeCertificates) withDeployment(finding checks.Finding, use certPurpose) checks.Finding {
	isProblem := finding.Status == checks.Fail || finding.Status == checks.Warn
	repairsInPlace := slices.ContainsFunc(finding.Remedy, func(step checks.Step) bool { return step.Run != "" && !step.ReadOnly })
	if !isProblem || repairsInPlace || zmcertmgrServiceNames[use] == "" {
		return finding
	}
	return finding.WithRemedy(finding.Remedy.Or(finding.Check.Remedy).Then(n.deployRemedy()))
}

// asRestartOfLDAP marks a remedy whose last step restarts LDAP, unless there is only one server.
func (n nodeCertificates) asRestartOfLDAP(remedy checks.Remedy) checks.Remedy {
	if len(n.scope.Topology.NodesWith(platform.ComponentDirectory, platform.ComponentDirectoryReplica)) < 2 {
		return remedy
	}
	return apply.AsRestartIn(checkid.Directory, remedy)
}
