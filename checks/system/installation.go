package system

import (
	"maps"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/packages"
	"carbonio-check/checks/shell"
	"carbonio-check/internal/judge/pernode"
	"carbonio-check/internal/model/checkid"
	"carbonio-check/internal/model/fault"
	"carbonio-check/internal/model/headline"
	"carbonio-check/internal/model/stage"
	"carbonio-check/internal/probe/installation"
	"carbonio-check/internal/remedy/safecmd"
	"carbonio-check/internal/words/english"
	"carbonio-check/internal/words/multiline"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

var installationCheck = &checks.Check{
	ID:       checks.SystemInstallationID,
	Title:    "The Carbonio installation is complete, and all mailstores have the same edition",
	Headline: checks.Headline{Problem: "the installation is incomplete", Repair: "the installation is complete"},
	Why: "Carbonio's services cannot work until every step of the installation is done. The steps are installing the " +
		"packages, and running carbonio-bootstrap, service-discover setup-wizard and pending-setups. Until then, the node " +
		"gets the checks for before the installation, and its services are not checked.",
	Manual: "dpkg --audit     # on Ubuntu\n" +
		"dnf check        # on RHEL\n" +
		"cat /opt/zextras/.version\n" +
		"grep CONFIGURED /opt/zextras/.install_history | tail -1     # END: carbonio-bootstrap was completed\n" +
		"ls /etc/zextras/pending-setups.d",
	Remedy: checks.Fixf("Complete the step of the installation that the message names."),
	Sources: []platform.Source{
		platform.SourceCoreUtilsRepo.WithDetail("setup.pl, getInstallStatus"),
		platform.SourceCoreRepo.WithDetail("postinst"),
		platform.SourceManualPendingSetups,
	},
	Phases:       postInstallPhases,
	ReportsStage: stage.Unfinished,
	Probes:       []checks.AnyProbe{installationProbe},
	Limits: []string{
		"A node that has mail, rotated logs, an upgrade, a finished pending setup or data of an unrecorded bootstrap counts as " +
			"running, even if its bootstrap never ended. Only its packages, localconfig.xml and the later steps are then checked here.",
		"Of the packages that were never unpacked, only those of the Directory Server, MTA, Proxy and mailstore are missed, " +
			"and only if the node's components are known or it is assumed to be a single server.",
	},
}

var installationProbe = checks.NewLocalProbe("installation", installation.Observe)

// These are the subjects and checks whose failures would make the next step of an installation fail.
var (
	setupPrerequisites = []string{
		checkid.Hosts, checkid.Storage, checkid.SystemHostname, checkid.SystemMemory, userCheck.ID, localeCheck.ID,
		umaskCheck.ID, selinuxCheck.ID, requiredToolsCheck.ID, conflictingSoftwareCheck.ID, occupiedPortsCheck.ID,
		sudoCheck.ID, checks.NetworkPingID, checks.NetworkPortID,
	}
	packagePrerequisites = append([]string{
		checkid.Repository, checks.NetworkGatewayID, checks.DNSResolversID, packageManagerCheck.ID,
	}, setupPrerequisites...)
)

// judgeInstallations returns a finding on each node's installation.
func judgeInstallations(in judgeInput) []checks.Finding {
	findings := pernode.Judge(in.scope, in.observations, installationCheck, installationProbe, judgeRunningInstallation)
	return in.withFindingsOfStage(stage.Unfinished, findings, in.reportUnfinished)
}

// withFindingsOfStage returns the findings, with the result of report for each node in the partial stage.
func (in judgeInput) withFindingsOfStage(
	partial stage.Stage, findings []checks.Finding, report func(nodeInstallation) checks.Finding,
) []checks.Finding {
	findings = slices.DeleteFunc(findings, func(finding checks.Finding) bool { return in.installations[finding.Vantage].stage == partial })
	for _, name := range slices.Sorted(maps.Keys(in.installations)) {
		if node := in.installations[name]; node.stage == partial {
			findings = append(findings, report(node))
		}
	}
	return findings
}

// judgeRunningInstallation returns the finding for a node that may have been in use. It never advises a bootstrap.
func judgeRunningInstallation(result pernode.Result[installation.Signs]) checks.Finding {
	node := nodeInstallation{Signs: result.Data, basis: result.Origin, node: result.Vantage}

	switch {
	case len(node.LockHolders) > 0 && len(node.Unfinished) > 0:
		holder := node.LockHolders[0]
		return installationCheck.Unknown(result, node.node,
			"packages are currently being installed on %s by process %d (%s)", node.node, holder.PID, holder.Name)
	case len(node.Unfinished) > 0:
		return node.reportInterruptedPackages()
	case needsBootstrap(result.Scope.Node(node.node)) && !node.HasCore:
		return node.reportMissingPackages([]string{installation.CorePackage})
	case node.HasCore && !node.HasVersionFile && !node.IsIncomplete:
		return node.reportMissingVersionFile()
	case node.LacksLocalConfig && node.Stage() == stage.Running && needsBootstrap(result.Scope.Node(node.node)):
		return installationCheck.Fail(result, node.node, "Carbonio was set up on %s, but %s is missing", node.node, installation.LocalConfigPath).
			WithRemedy(checks.Fixf("Restore the file from a backup, and do not restart Carbonio until then. Do not set the node " +
				"up again, because its data needs the passwords in that file."))
	case node.StepAfterBootstrap() != installation.NoStep && node.Stage() == stage.Running && !node.IsIncomplete:
		return node.reportSetupStep(result.Scope, node.StepAfterBootstrap())
	case node.UsedPath != "" && node.BootstrapStep == "" && !node.HasServerName && !node.IsIncomplete && needsBootstrap(result.Scope.Node(node.node)):
		return installationCheck.Fail(result, node.node, "Carbonio was set up on %s, but %s has no server name", node.node, installation.LocalConfigPath).
			WithRemedy(checks.Fixf("If this node has ever served users, restore the file from a backup, and do not set the node up " +
				"again. If it is new, compare the steps of its installation with Carbonio's manual, because one was left out."))
	case node.MailDir != "" || node.UsedPath != "":
		return installationCheck.Pass(result, node.node, "the packages on %s are complete, and it has been in use", node.node)
	case result.Node.Stage == stage.Running && node.Stage() == stage.Unfinished && node.HasCore:
		return node.reportSetupStep(result.Scope, node.NextStep()) // --phase has overruled the signs.
	}
	return installationCheck.Pass(result, node.node, "the installation on %s is complete", node.node)
}

// reportUnfinished returns the failure that names the next step, with the prerequisites of that step.
func (in judgeInput) reportUnfinished(node nodeInstallation) checks.Finding {
	if node.Stage() != stage.Unfinished {
		return installationCheck.Unknown(node.basis, node.node, "the installation on %s has changed during this run", node.node)
	}

	finding, prerequisites := node.reportSetupStep(in.scope, node.NextStep()), setupPrerequisites
	if !node.isPastPackages(in.scope) {
		finding, prerequisites = node.reportPackageStep(in.scope), packagePrerequisites
	}
	finding.Marks.SetPrerequisites(prerequisites)
	return finding
}

// isPastPackages reports whether an unfinished installation has all its packages.
func (n nodeInstallation) isPastPackages(scope checks.Scope) bool {
	step := n.NextStep()
	lacksPackages := step == installation.RunBootstrap && len(n.MissingPackages(scope.Node(n.node))) > 0
	return n.stage == stage.Unfinished && step >= installation.WaitForBootstrap && !lacksPackages
}

func (n nodeInstallation) reportIncomplete(format string, args ...any) checks.Finding {
	return installationCheck.Fail(n.basis, n.node, "the installation on %s is incomplete because %s", n.node, checks.Textf(format, args...))
}

// reportPackageStep returns the failure for an installation whose packages are not complete.
func (n nodeInstallation) reportPackageStep(scope checks.Scope) checks.Finding {
	switch step := n.NextStep(); {
	case step == installation.WaitForPackages:
		holder := n.LockHolders[0]
		return n.reportIncomplete("process %d (%s) is still installing packages", holder.PID, holder.Name).
			WithRemedy(checks.Fixf("Wait for the package manager to finish, and check again."))

	case step == installation.FinishPackages:
		finding := n.reportInterruptedPackages()
		return finding.WithRemedy(finding.Remedy.Then(checks.Fixf("Then repeat the command that installed Carbonio, because " +
			"some packages may not have been unpacked. Afterward, check again.")))

	case step == installation.ReinstallCore:
		return n.reportMissingVersionFile()
	case !n.HasCore:
		return n.reportMissingPackages([]string{installation.CorePackage})
	}

	finding := n.reportMissingPackages(n.MissingPackages(scope.Node(n.node)))
	if scope.Topology.Inventory != nil {
		return finding
	}
	return finding.WithRemedy(checks.Fixf("Install the missing packages, unless this is one of several servers and does not " +
		"need them. Then run carbonio-bootstrap, which has not been run yet."))
}

func (n nodeInstallation) reportInterruptedPackages() checks.Finding {
	unfinished := slices.DeleteFunc(slices.Clone(n.Unfinished), packages.Package.IsOnlyInJournal)
	if len(unfinished) == 0 {
		return n.reportIncomplete("dpkg was interrupted").WithRemedy(packages.FinishInstallationRemedy)
	}
	states := xslices.Map(unfinished, func(p packages.Package) string { return p.Name + " is " + p.State })

	// The others are only waiting for the package in which dpkg stopped.
	stoppedAt := slices.IndexFunc(unfinished, func(p packages.Package) bool { return strings.HasPrefix(p.State, "half-") })
	return n.reportIncomplete("%s", states[max(stoppedAt, 0)]).
		WithRemedy(packages.FinishInstallationRemedy).
		Got("%s", multiline.Join(states)).
		Want("installed")
}

func (n nodeInstallation) reportMissingPackages(names []string) checks.Finding {
	finding := n.reportIncomplete("%s is not installed", names[0])
	if len(names) > 1 {
		finding = n.reportIncomplete("%s are not installed", english.List(names))
	}
	return finding.WithRemedy(checks.Fixf("Install the packages for this node's components, or run Carbonio's installer again."))
}

func (n nodeInstallation) reportMissingVersionFile() checks.Finding {
	if n.LacksLocalConfig {
		return n.reportMissingFiles()
	}

	return n.reportIncomplete("the file /opt/zextras/.version from carbonio-core is missing").
		WithRemedy(checks.Fixf("Reinstall carbonio-core.").RunHere("%s", shell.PerOS(
			shell.Commandf("apt-get install --reinstall carbonio-core"),
			shell.Commandf("dnf reinstall carbonio-core"),
		)))
}

// reportMissingFiles returns the failure for a node that has lost all of /opt/zextras.
func (n nodeInstallation) reportMissingFiles() checks.Finding {
	const mountAdvice = "If /opt/zextras is on a disk that is not mounted, mount it and check again."
	finding := n.reportIncomplete("its packages are installed, but their files in /opt/zextras are missing").
		CausedBy(fault.Ref(checkid.StorageOptMount, "/opt"), fault.Ref(checkid.StorageDisks, carbonioHome))
	if n.stage != stage.Unfinished {
		return finding.WithRemedy(checks.Fixf(mountAdvice + " If the files were deleted, restore them from a backup. Do not set " +
			"the node up again."))
	}

	// Without --force-confmiss, dpkg would respect the deletion of localconfig.xml, which carbonio-bootstrap needs.
	reinstall := shell.PerOS(
		shell.Commandf("apt-get install --reinstall -o Dpkg::Options::=--force-confmiss %s", n.Packages),
		shell.Commandf("dnf reinstall %s", n.Packages),
	)
	return finding.WithRemedy(checks.Fixf(mountAdvice+" If the files were deleted, reinstall all of Carbonio's packages.").
		RunHere("%s", reinstall))
}

// reportSetupStep returns the failure for an installation that has its packages.
func (n nodeInstallation) reportSetupStep(scope checks.Scope, step installation.Step) checks.Finding {
	// The playbook does the remaining steps too, and in the order that the nodes need. But it skips the bootstrap of a node
	// that has a server name (execute-carbonio-bootstrap.yml).
	byHandOrPlaybook := func(byHand checks.Remedy) checks.Remedy {
		if scope.Topology.Inventory == nil {
			return byHand
		}
		return checks.Fixf("If Carbonio's playbook installs this platform, let it finish or run it again. Otherwise do the " +
			"following, on the Directory Server first.").Then(byHand)
	}

	switch step {
	case installation.WaitForBootstrap:
		return n.reportIncomplete("carbonio-bootstrap is still running").
			WithRemedy(checks.Fixf("Wait for carbonio-bootstrap to finish, and check again. It may be waiting for an answer " +
				"in its terminal. Do not start it a second time."))

	case installation.ResumeBootstrap:
		return n.reportStoppedBootstrap(scope.Vantage(n.node).Release)

	case installation.SetUpMesh:
		return n.reportIncomplete("service-discover setup-wizard has not been run").
			WithRemedy(byHandOrPlaybook(checks.Fixf("Set up Consul, run the pending setups, and check again.").
				RunHere("service-discover setup-wizard && pending-setups -a")))

	case installation.RunPendingSetups:
		return n.reportIncomplete("pending-setups has not been run").
			WithRemedy(byHandOrPlaybook(checks.Fixf("Run the pending setups, and check again.").RunHere("pending-setups -a")))
	}

	return n.reportIncomplete("carbonio-bootstrap has not been run").
		WithRemedy(byHandOrPlaybook(checks.Fixf("Once all packages for this node are installed, configure it with "+
			"carbonio-bootstrap, and check again.").RunHere("%s", n.bootstrapCommand())))
}

// reportStoppedBootstrap returns the failure for a bootstrap that has begun, but not ended.
func (n nodeInstallation) reportStoppedBootstrap(release platform.Release) checks.Finding {
	finding := n.reportIncomplete("carbonio-bootstrap stopped after the step %s", checks.TruncateErrorDetail(n.BootstrapStep))
	if n.BootstrapStep == "BEGIN" {
		finding = n.reportIncomplete("carbonio-bootstrap stopped before it had completed its first step")
	}

	// The log moves in 26.12; see bootstrap.md in zextras/carbonio-configd.
	log := shell.Sentencef("/tmp/zmsetup.log")
	if platform.Release26_9.Before(release) {
		log = shell.Sentencef("the newest /opt/zextras/log/bootstrap.*.log")
	}
	return finding.WithRemedy(checks.Fixf("Find the error at the end of %s and correct its cause. Then run "+
		"carbonio-bootstrap again, and let it complete the configuration.", log).
		RunHere("%s", n.bootstrapCommand()))
}

// bootstrapCommand first backs up what carbonio-bootstrap overwrites, which may hold the only copy of the passwords.
func (n nodeInstallation) bootstrapCommand() shell.Command {
	localConfig := safecmd.BackupIfPresent(installation.LocalConfigPath)
	if n.LacksLocalConfig {
		localConfig = localConfig.ByHand()
	}

	// The archive is in root's home, where zextras can put no link. The directory may not exist yet.
	var slapdConfig shell.Command
	if n.BootstrapStep != "" && n.HasDirectoryServer() {
		slapdConfig = shell.Commandf("(umask 077; tar --backup=numbered --ignore-failed-read -cf ~/slapd-config.tar %s)", installation.SlapdConfigDir+"/.")
	}
	return safecmd.Chain(localConfig, slapdConfig, shell.Commandf("carbonio-bootstrap"))
}

// compareCarbonioEditions returns the finding on whether all mailstores have the same edition.
// The package carbonio-advanced must be on every mailstore or, in the Community Edition, on none.
func compareCarbonioEditions(input judgeInput) []checks.Finding {
	const target = "edition"

	var results []checks.LocalResult[installation.Signs]
	var withoutAdvanced []string
	for result := range installationProbe.Results(input.observations) {
		data, hasData := result.Data()
		if !hasData || !input.scope.Node(result.Vantage).Has(platform.ComponentMailstore) {
			continue
		}

		results = append(results, result)
		if !data.HasAdvanced {
			withoutAdvanced = append(withoutAdvanced, result.Vantage)
		}
	}
	if len(results) < 2 {
		return nil
	}

	basis := checks.Combine(results...).PlatformWide()
	if len(withoutAdvanced) == 0 || len(withoutAdvanced) == len(results) {
		edition := "Carbonio Advanced"
		if len(withoutAdvanced) > 0 {
			edition = "the Community Edition"
		}
		return []checks.Finding{installationCheck.Pass(basis, target, "all checked mailstores have %s", edition)}
	}

	install := shell.PerOS(shell.Commandf("apt-get install carbonio-advanced"), shell.Commandf("dnf install carbonio-advanced"))
	remedy := checks.Fixf("Install carbonio-advanced on the mailstores where it is missing. Choose a time when those " +
		"mailstores can be restarted.")
	for _, node := range withoutAdvanced {
		remedy = remedy.RunOn(node, "%s", install)
	}

	finding := installationCheck.Fail(basis, target,
		"carbonio-advanced is missing on %s but installed on the other mailstores", strings.Join(withoutAdvanced, ", ")).
		WithRemedy(remedy).
		CausedBy(xslices.Map(withoutAdvanced, installationCheck.Ref)...)
	finding = headline.Mark(finding, "carbonio-advanced is not installed", "carbonio-advanced is installed now")
	return []checks.Finding{finding}
}
