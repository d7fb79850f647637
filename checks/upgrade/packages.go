package upgrade

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/packages"
	"carbonio-check/internal/xslices"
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
	heldOrIncomplete, listErr := packages.HeldOrIncomplete(host)
	lockHolders, lockErr := packages.LockHolders(host)
	unmerged, configErr := findUnmergedConfigs(host)
	rebootPending, rebootErr := isRebootPending(ctx, host)

	return packageObstaclesData{
		HeldOrIncomplete: heldOrIncomplete[:min(len(heldOrIncomplete), maxListedItems)],
		LockHolders:      lockHolders,
		UnmergedConfigs:  unmerged,
		RebootPending:    rebootPending,
		RebootErr:        checks.ClassifyError(rebootErr),
	}, errors.Join(listErr, lockErr, configErr)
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
				return fmt.Errorf("%s and the others hold more than %d files", dir, maxWalkedFiles)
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

// isRebootPending reports whether installed updates need a reboot.
// Ubuntu's packages create a marker file then, and RHEL's needs-restarting exits with status 1.
func isRebootPending(ctx context.Context, host checks.Host) (bool, error) {
	hasDpkg, err := host.Exists("var/lib/dpkg/status")
	if err != nil {
		return false, err
	}
	if hasDpkg {
		return host.Exists("run/reboot-required")
	}

	_, err = host.Run(ctx, "needs-restarting", "-r")
	if exitErr, ok := errors.AsType[*checks.ExitError](err); ok && exitErr.Code == 1 {
		return true, nil
	}
	return false, err
}

// judgePackages returns a finding for each kind of obstacle to the package manager on a node, or one pass.
func judgePackages(result checks.LocalResult[packageObstaclesData]) []checks.Finding {
	node := result.Vantage

	data, hasData := result.Data()
	if !hasData {
		return []checks.Finding{packagesCheck.UnknownFromProbe(result, node)}
	}

	var findings []checks.Finding
	broken := xslices.Filter(data.HeldOrIncomplete, func(p packages.Package) bool { return !p.IsFullyInstalled() })
	if len(broken) > 0 {
		findings = append(findings, packagesCheck.Fail(result, "half-installed",
			"%s: the installation of %s was not completed", node, packages.JoinNames(broken)).
			Got("%s", packages.FormatStates(broken)).
			CausedBy(checks.InstallationRef(node)))
	}

	held := xslices.Filter(data.HeldOrIncomplete, func(p packages.Package) bool {
		return p.IsFullyInstalled() && isCarbonioOrDatabasePackage(p.Name)
	})
	if len(held) > 0 {
		names := packages.JoinNames(held)
		findings = append(findings, packagesCheck.Fail(result, "held",
			"%s: the upgrade will skip these held packages: %s", node, names).
			WithRemedy(checks.RunHere("apt-mark unhold "+strings.ReplaceAll(names, ",", "")),
				strings.Split(names, ", ")...))
	}

	if len(data.LockHolders) > 0 {
		holder := data.LockHolders[0]
		findings = append(findings, packagesCheck.Fail(result, "locked",
			"%s: packages are being installed or removed right now, by process %d (%s)", node, holder.PID, holder.Name).
			WithRemedy(checks.Advise("wait until the package manager has finished")))
	}

	if len(data.UnmergedConfigs) > 0 {
		findings = append(findings, packagesCheck.Warn(result, "configuration files",
			"%s: the last upgrade left new versions of configuration files that have not been merged", node).
			Got("%s", strings.Join(data.UnmergedConfigs, "\n")).
			WithRemedy(mergeConfigsRemedy(data.UnmergedConfigs), data.UnmergedConfigs...))
	}

	switch {
	case data.RebootErr.Code != "":
		findings = append(findings, packagesCheck.Unknown(result, "reboot",
			"%s: could not check whether a reboot is pending: %s (dnf install yum-utils)", node, data.RebootErr))
	case data.RebootPending:
		findings = append(findings, packagesCheck.Warn(result, "reboot",
			"%s needs a reboot after its last updates: reboot first, to tell their effects from the upgrade's", node).
			WithRemedy(checks.Advise("reboot one node at a time; carbonio-check resilience shows what stops with each")))
	}

	if len(findings) == 0 {
		return []checks.Finding{packagesCheck.Pass(result, node,
			"every package is fully installed, none of Carbonio's is held, and nothing is left over")}
	}
	return findings
}

// isCarbonioOrDatabasePackage reports whether a package belongs to Carbonio or its database, so that the upgrade must
// include it.
func isCarbonioOrDatabasePackage(name string) bool {
	return hasAnyPrefix(name, "carbonio-", "service-discover", "postgresql-", "patroni")
}

func hasAnyPrefix(s string, prefixes ...string) bool {
	return slices.ContainsFunc(prefixes, func(prefix string) bool { return strings.HasPrefix(s, prefix) })
}

// mergeConfigsRemedy returns a remedy that compares the first few new configuration files with their old versions.
func mergeConfigsRemedy(newFiles []string) checks.Remedy {
	const maxDiffs = 5

	diffs := xslices.Map(newFiles[:min(len(newFiles), maxDiffs)], func(newFile string) string {
		oldFile := newFile[:strings.LastIndex(newFile, ".")]
		return "diff " + oldFile + " " + newFile
	})
	return checks.RunHere(strings.Join(diffs, "\n")).
		Repeatable().
		Then(checks.Advise("merge what you need, then delete the new version"))
}
