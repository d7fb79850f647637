package upgrade

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/packages"
	"carbonio-check/checks/shell"
	"carbonio-check/internal/model/headline"
	"carbonio-check/internal/words/english"
	"carbonio-check/internal/words/multiline"
	"carbonio-check/internal/x/xslices"
)

// packageObstaclesData describes anything that may stop the package manager or that is left from an earlier upgrade.
type packageObstaclesData struct {
	HeldOrIncomplete []packages.Package `json:"unusual,omitempty"`
	// LockHolders lists the processes that are installing packages now.
	LockHolders []packages.LockHolder `json:"locked,omitempty"`
	// UnmergedConfigs lists the new versions of configuration files that an earlier upgrade left beside the old ones.
	UnmergedConfigs []string `json:"undecided,omitempty"`
	RebootPending   bool     `json:"reboot,omitempty"`
	// RebootErr is set if the probe could not find out whether a reboot is pending.
	RebootErr checks.ProbeError `json:"reboot_unseen,omitzero"`
}

func observePackages(ctx context.Context, host checks.Host) (packageObstaclesData, error) {
	manager := packages.ManagerOf(host)
	heldOrIncomplete, listErr := listHeldOrIncomplete(ctx, manager)
	lockHolders, lockErr := packages.LockHolders(host)
	unmerged, configErr := findUnmergedConfigs(host)
	rebootPending, rebootErr := manager.NeedsReboot(ctx)

	return packageObstaclesData{
		HeldOrIncomplete: heldOrIncomplete,
		LockHolders:      lockHolders,
		UnmergedConfigs:  unmerged,
		RebootPending:    rebootPending,
		RebootErr:        checks.ClassifyError(rebootErr),
	}, errors.Join(listErr, lockErr, configErr)
}

// listHeldOrIncomplete returns the first packages that are not fully installed, and the first held ones that the
// upgrade must include.
func listHeldOrIncomplete(ctx context.Context, manager packages.Manager) ([]packages.Package, error) {
	incomplete, incompleteErr := manager.Incomplete(ctx)
	held, heldErr := manager.Held(ctx)
	held = xslices.Filter(held, isHeldBackFromUpgrade)

	return slices.Concat(incomplete[:min(len(incomplete), maxListedItems)], held[:min(len(held), maxListedItems)]),
		cmp.Or(incompleteErr, heldErr)
}

// findUnmergedConfigs returns the new versions of configuration files that dpkg or rpm put beside the old ones.
// It leaves out two files for which the Carbonio manual recommends keeping the old version.
func findUnmergedConfigs(host checks.Host) ([]string, error) {
	configDirs := []string{"etc/carbonio", "etc/zextras", "etc/janus", "opt/zextras/conf"}

	var unmerged []string
	err := walkFiles(host, configDirs, func(name string, _ fs.DirEntry) {
		extension := path.Ext(name)
		original := strings.TrimSuffix(path.Base(name), extension)

		isNewVersion := slices.Contains([]string{".dpkg-dist", ".ucf-dist", ".rpmnew"}, extension)
		keepsOldVersion := original == "localconfig.xml" || original == "mongooseim.toml"
		if isNewVersion && !keepsOldVersion && len(unmerged) < maxListedItems {
			unmerged = append(unmerged, "/"+name)
		}
	})
	return unmerged, err
}

// maxWalkedFiles limits the files and directories that walkFiles visits. A real node has a few thousand.
const maxWalkedFiles = 50_000

// walkFiles calls visit for every file below dirs. It skips a file or directory that does not exist or has just vanished.
func walkFiles(host checks.Host, dirs []string, visit func(name string, entry fs.DirEntry)) error {
	walked := 0
	for _, dir := range dirs {
		err := fs.WalkDir(host.Files, dir, func(name string, entry fs.DirEntry, err error) error {
			walked++

			switch {
			case errors.Is(err, fs.ErrNotExist):
				return nil
			case err != nil:
				return err
			case walked > maxWalkedFiles:
				return fmt.Errorf("%s and the other configuration directories contain more than %d files", dir, maxWalkedFiles)
			case !entry.IsDir():
				visit(name, entry)
			}
			return nil
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// judgePackages returns a finding for each kind of obstacle to the package manager on a node, or one pass.
func judgePackages(scope checks.Scope, result checks.LocalResult[packageObstaclesData]) []checks.Finding {
	node := result.Vantage

	data, hasData := result.Data()
	if !hasData {
		return []checks.Finding{packagesCheck.UnknownFromProbe(result, node)}
	}

	var findings []checks.Finding
	broken := xslices.Filter(data.HeldOrIncomplete, func(p packages.Package) bool { return !p.IsFullyInstalled() })
	if len(broken) > 0 {
		finding := packagesCheck.Fail(result, "half-installed",
			"an incomplete installation left %s half-installed on %s", listPackageNames(broken), node).
			Got("%s", multiline.Text(packages.FormatStates(broken))).
			WithRemedy(packages.FinishInstallationRemedy).
			CausedBy(checks.InstallationRef(node))
		findings = append(findings, headline.Mark(finding, "a package is only half installed", "all packages are fully installed"))
	}

	if held := xslices.Filter(data.HeldOrIncomplete, isHeldBackFromUpgrade); len(held) > 0 {
		finding := packagesCheck.Fail(result, "held",
			"the upgrade will skip the held %s %s on %s",
			english.ByCount(len(held), "package", "packages"), listPackageNames(held), node).
			WithRemedy(packages.ReleaseRemedy(held))
		findings = append(findings, headline.Mark(finding, "a held package will not be upgraded", "no package is held"))
	}

	if len(data.LockHolders) > 0 {
		holder := data.LockHolders[0]
		finding := packagesCheck.Fail(result, "locked",
			"the package manager on %s is in use by process %d (%s)", node, holder.PID, holder.Name).
			WithRemedy(checks.Fixf("Wait until the package manager has finished."))
		findings = append(findings, headline.Mark(finding, "the package manager is in use", "the package manager is free"))
	}

	if len(data.UnmergedConfigs) > 0 {
		finding := packagesCheck.Warn(result, "configuration files",
			"the last upgrade of %s left new configuration files that have not been merged", node).
			Got("%s", multiline.Join(data.UnmergedConfigs)).
			WithRemedy(mergeConfigsRemedy(data.UnmergedConfigs))
		findings = append(findings, headline.Mark(finding, "new config files are not merged", "the config files are merged"))
	}

	switch {
	case data.RebootErr.Code != "":
		findings = append(findings, packagesCheck.Unknown(result, "reboot",
			"could not check whether %s needs a reboot because %s", node, data.RebootErr))
	case data.RebootPending:
		finding := packagesCheck.Warn(result, "reboot",
			"%s needs a reboot before the upgrade to finish applying earlier updates", node).
			WithRemedy(rebootRemedy(scope))
		findings = append(findings, headline.Mark(finding, "a reboot is needed before the upgrade", "no reboot is needed"))
	}

	if len(findings) == 0 {
		return []checks.Finding{packagesCheck.Pass(result, node,
			"all packages are fully installed, no Carbonio packages are held, and no configuration files need merging")}
	}
	return findings
}

// isHeldBackFromUpgrade reports whether a package is held although it belongs to Carbonio or its database, so that the
// upgrade must include it.
func isHeldBackFromUpgrade(p packages.Package) bool {
	return p.Want == "hold" && p.IsFullyInstalled() && (packages.IsCarbonioName(p.Name) || packages.IsDatabaseName(p.Name))
}

// mergeConfigsRemedy returns a remedy that compares the first few new configuration files with their old versions.
func mergeConfigsRemedy(newFiles []string) checks.Remedy {
	const maxDiffs = 5

	diffs := xslices.Map(newFiles[:min(len(newFiles), maxDiffs)], func(newFile string) shell.Command {
		return shell.Commandf("diff %s %s", strings.TrimSuffix(newFile, path.Ext(newFile)), newFile)
	})
	return checks.Fixf("Compare each configuration file with its new version, and merge the changes that you need. "+
		"Then delete the new version.").
		InspectHere("%s", shell.Lines(diffs...))
}

func rebootRemedy(scope checks.Scope) checks.Remedy {
	if scope.IsSingleServer() {
		return checks.Fixf("Reboot the server at a time when mail and webmail can be down for a few minutes.")
	}
	return checks.Fixf("Reboot one node at a time. This command shows which services become unavailable when each node restarts.").Inspect("carbonio-check resilience")
}

// listPackageNames returns the names of the packages as a sentence lists them.
func listPackageNames(list []packages.Package) string {
	return english.List(xslices.Map(list, func(p packages.Package) string { return p.Name }))
}
