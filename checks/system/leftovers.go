package system

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/packages"
	"carbonio-check/checks/shell"
	"carbonio-check/internal/judge/pernode"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

var installLeftoversCheck = &checks.Check{
	ID:    "system.leftovers",
	Title: "No configuration remains from an earlier installation",
	Why: "If old configuration files remain, Carbonio's installer keeps the old passwords and keys, or stops with an " +
		"error. Purging the packages does not remove these files. The typical error is \"setup of service-discover " +
		"already performed\".",
	Manual: "ls /opt/zextras/conf/localconfig.xml /etc/zextras/service-discover",
	Remedy: checks.Fixf("Rename /opt/zextras, /etc/zextras, /etc/carbonio and /var/lib/service-discover, or reinstall " +
		"the operating system."),
	Sources: []platform.Source{
		platform.SourceInstallPlaybook.WithDetail("bootstrap_carbonio"),
		platform.SourceServiceDiscoverRepo.WithDetail("setup"),
	},
	Phases: preinstallPhases,
	Probes: []checks.AnyProbe{leftoversProbe},
}

var leftoversProbe = checks.NewLocalProbe("leftovers", observeLeftovers)

// setupMarkerFiles are the files that make the installer treat a step as done, each with its effect on a new
// installation.
var setupMarkerFiles = []struct{ path, effect string }{
	{"/opt/zextras/conf/localconfig.xml", "the installer will skip carbonio-bootstrap"},
	{"/etc/zextras/service-discover/cluster-credentials.tar.gpg", "the installer will skip the Consul setup"},
	{"/etc/zextras/service-discover/main.json", "service-discover will refuse to repeat its setup"},
}

// carbonioDataDirs are the directories that remain after Carbonio's packages are purged.
var carbonioDataDirs = []string{"/opt/zextras", "/etc/zextras", "/etc/carbonio", "/var/lib/service-discover"}

// leftoversData describes the remains of an earlier installation.
type leftoversData struct {
	// Paths lists the files and data directories that remain from an earlier Carbonio installation.
	Paths []string `json:"paths,omitempty"`
	// Installed is set if Carbonio packages are installed. The probe then does not search for leftovers.
	Installed bool `json:"installed,omitempty"`
}

func observeLeftovers(ctx context.Context, host checks.Host) (leftoversData, error) {
	installed, err := packages.InstalledNames(ctx, host)
	if err != nil {
		return leftoversData{}, err
	}
	if slices.ContainsFunc(installed, packages.IsCarbonioName) {
		return leftoversData{Installed: true}, nil
	}

	candidates := slices.Clone(carbonioDataDirs)
	for _, marker := range setupMarkerFiles {
		candidates = append(candidates, marker.path)
	}

	var data leftoversData
	var firstErr error
	for _, candidate := range candidates {
		exists, err := host.Exists(candidate)
		firstErr = cmp.Or(firstErr, err)
		if exists {
			data.Paths = append(data.Paths, candidate)
		}
	}
	return data, firstErr
}

// judgeLeftovers returns a failure if a leftover file would make the installer treat a step as done.
// Leftover data directories alone do no harm.
func judgeLeftovers(result pernode.Result[leftoversData]) checks.Finding {
	if result.Data.Installed {
		return installLeftoversCheck.Skip(result, result.Vantage, "Carbonio packages are already installed")
	}
	exists := func(path string) bool { return slices.Contains(result.Data.Paths, path) }

	var evidence []string
	for _, marker := range setupMarkerFiles {
		if exists(marker.path) {
			evidence = append(evidence, marker.path+": "+marker.effect)
		}
	}
	if len(evidence) == 0 {
		return installLeftoversCheck.Pass(result, result.Vantage, "no configuration remains from an earlier installation")
	}

	moves := xslices.Map(xslices.Filter(carbonioDataDirs, exists), func(dir string) shell.Command {
		return shell.Commandf("mv -T --backup=numbered %s %s", dir, dir+".old")
	})
	remedy := checks.Fixf("If you no longer need the old data, unmount any disks in the old directories and rename the "+
		"directories. The new installation will start with no data. Skip this step if you have installed Carbonio "+
		"since this check ran.").
		RunHere("%s", unlessInstalled(moves...))

	return installLeftoversCheck.Fail(result, result.Vantage,
		"configuration files remain from an earlier Carbonio installation").
		Got("%s", strings.Join(evidence, "\n")).
		Want("none of these files").
		WithRemedy(remedy)
}
