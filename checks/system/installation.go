package system

import (
	"context"
	"errors"
	"io/fs"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/carbonio"
	"carbonio-check/checks/packages"
	"carbonio-check/checks/shell"
	"carbonio-check/internal/judge/pernode"
	"carbonio-check/internal/remedy/safecmd"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

var installationCheck = &checks.Check{
	ID:    checks.SystemInstallationID,
	Title: "The Carbonio installation is complete, and all mailstores have the same edition",
	Why: "After an incomplete installation, services do not start, or they start with an empty configuration. Other " +
		"problems on the node are usually caused by the incomplete installation. An installation has three steps: " +
		"installing the packages, running carbonio-bootstrap and running pending-setups.",
	Manual: "dpkg --audit     # on Ubuntu\n" +
		"dnf check        # on RHEL\n" +
		"cat /opt/zextras/.version\n" +
		"grep CONFIGURED /opt/zextras/.install_history | tail -1     # END: carbonio-bootstrap was completed\n" +
		"ls /etc/zextras/pending-setups.d",
	Remedy: checks.Fixf("Complete the installation. Install the packages, then run carbonio-bootstrap and pending-setups."),
	Sources: []platform.Source{
		platform.SourceCoreUtilsRepo.WithDetail("setup.pl, getInstallStatus"),
		platform.SourceCoreRepo.WithDetail("postinst"),
		platform.SourceManualPendingSetups,
	},
	Phases: postInstallPhases,
	Probes: []checks.AnyProbe{installationProbe},
}

var installationProbe = checks.NewLocalProbe("installation", observeInstallation)

// installationData describes how far the installation of Carbonio on a node has come.
type installationData struct {
	// Unfinished lists the Carbonio packages that are not fully installed.
	Unfinished []packages.Package `json:"unfinished,omitempty"`
	// LockHolders lists the processes that are installing packages. It is collected only if a package is unfinished.
	LockHolders []packages.LockHolder `json:"busy,omitempty"`
	// HasCore is set if the package carbonio-core is installed.
	HasCore bool `json:"core,omitempty"`
	// HasAdvanced is set if the package carbonio-advanced is installed.
	HasAdvanced bool `json:"advanced,omitempty"`
	// HasVersionFile is set if /opt/zextras/.version exists.
	HasVersionFile bool `json:"version,omitempty"`
	// Stage is the last stage that carbonio-bootstrap completed. It is "END" after a complete run.
	Stage string `json:"stage,omitempty"`
	// HasServerName is set if Carbonio's localconfig has the server name that carbonio-bootstrap writes.
	// It is collected only if the installation history records no completed stage.
	HasServerName bool `json:"named,omitempty"`
}

// bootstrapDoneStage is the stage that carbonio-bootstrap records when it has finished.
const bootstrapDoneStage = "END"

func observeInstallation(ctx context.Context, host checks.Host) (installationData, error) {
	var data installationData

	installed, err := packages.InstalledNames(ctx, host)
	if err != nil {
		return data, err
	}
	data.HasCore = slices.Contains(installed, carbonioCorePackage)
	data.HasAdvanced = slices.Contains(installed, "carbonio-advanced")

	heldOrIncomplete, err := packages.HeldOrIncomplete(host)
	if err != nil {
		return data, err
	}
	data.Unfinished = xslices.Filter(heldOrIncomplete, func(p packages.Package) bool {
		return !p.IsFullyInstalled() && packages.IsCarbonioName(p.Name)
	})
	if len(data.Unfinished) > 0 {
		if data.LockHolders, err = packages.LockHolders(host); err != nil {
			return data, err
		}
	}

	if !data.HasCore {
		return data, nil
	}
	if data.HasVersionFile, err = host.Exists("/opt/zextras/.version"); err != nil {
		return installationData{}, err
	}

	history, err := host.ReadFile("/opt/zextras/.install_history")
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return installationData{}, err
	}
	if data.Stage = lastBootstrapStage(history); data.Stage != "" {
		return data, nil
	}

	// The installation history shows no completed stage. The node may still be set up, because a node that was restored
	// from a backup may have no history. So check whether a server name is configured.
	serverName, err := carbonio.LocalConfig(host, "zimbra_server_hostname")
	data.HasServerName = serverName != ""
	if errors.Is(err, fs.ErrNotExist) {
		return data, nil
	}
	return data, err
}

// lastBootstrapStage returns the last stage that carbonio-bootstrap completed, according to the installation history.
// The history has lines such as "1766000000: CONFIGURED configSetupLdap".
// Like carbonio-bootstrap itself, the function ignores all lines after the stage "END", which marks a finished run.
func lastBootstrapStage(history string) string {
	stage := ""
	for line := range strings.Lines(history) {
		fields := strings.Fields(line)
		if len(fields) == 3 && fields[1] == "CONFIGURED" && stage != bootstrapDoneStage {
			stage = fields[2]
		}
	}
	return stage
}

// bootstrappedComponents are the components that carbonio-bootstrap configures.
var bootstrappedComponents = []platform.Component{
	platform.ComponentDirectory,
	platform.ComponentMTA,
	platform.ComponentProxy,
	platform.ComponentMailstore,
}

// judgeInstallation returns a failure for the first step of the installation that was not completed.
func judgeInstallation(result pernode.Result[installationData]) checks.Finding {
	node, data := result.Vantage, result.Data
	needsBootstrap := result.Scope.Node(node).Has(bootstrappedComponents...)

	// carbonio-bootstrap rewrites localconfig.xml, which may hold the only copy of the passwords from an earlier attempt.
	bootstrap := checks.Fixf("Configure the node with carbonio-bootstrap, and then run the pending-setups command.").
		RunHere("%s", safecmd.Chain(
			safecmd.BackupIfPresent("/opt/zextras/conf/localconfig.xml"),
			shell.Commandf("carbonio-bootstrap && pending-setups -a"),
		))
	stoppedHalfWay := func(reason string, remedy checks.Remedy) checks.Finding {
		return installationCheck.Fail(result, node, "the installation on %s is incomplete because %s", node, reason).
			WithRemedy(remedy)
	}

	switch {
	case len(data.LockHolders) > 0:
		holder := data.LockHolders[0]
		return installationCheck.Unknown(result, node,
			"packages are currently being installed on %s by process %d (%s)", node, holder.PID, holder.Name)

	case len(data.Unfinished) > 0:
		states := xslices.Map(data.Unfinished, func(p packages.Package) string { return p.Name + " is " + p.State })
		return stoppedHalfWay(states[0], packages.FinishInstallationRemedy).
			Got("%s", strings.Join(states, "\n")).
			Want("installed")

	case needsBootstrap && !data.HasCore:
		return stoppedHalfWay("carbonio-core is not installed",
			checks.Fixf("Install the packages for this node's components, or run Carbonio's installer again."))

	case data.HasCore && !data.HasVersionFile:
		reinstall := checks.Fixf("Reinstall carbonio-core.").RunHere("%s", shell.PerOS(
			shell.Commandf("apt-get install --reinstall carbonio-core"),
			shell.Commandf("dnf reinstall carbonio-core"),
		))
		return stoppedHalfWay("the file /opt/zextras/.version from carbonio-core is missing", reinstall)

	case needsBootstrap && data.Stage == "" && !data.HasServerName:
		return stoppedHalfWay("carbonio-bootstrap has not been run", bootstrap)

	case needsBootstrap && data.Stage != "" && data.Stage != bootstrapDoneStage:
		return stoppedHalfWay("carbonio-bootstrap stopped after the step "+checks.TruncateErrorDetail(data.Stage),
			bootstrap)
	}
	return installationCheck.Pass(result, node, "the installation on %s is complete", node)
}

// compareCarbonioEditions returns the finding on whether all mailstores have the same edition.
// The package carbonio-advanced must be on every mailstore or, in the Community Edition, on none.
func compareCarbonioEditions(input judgeInput) []checks.Finding {
	const target = "edition"

	var results []checks.LocalResult[installationData]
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
		return []checks.Finding{
			installationCheck.Pass(basis, target, "all checked mailstores have the same edition"),
		}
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
	return []checks.Finding{finding}
}
