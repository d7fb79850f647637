package system

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/shell"
	"carbonio-check/internal/judge/pernode"
	"carbonio-check/internal/model/stage"
	"carbonio-check/internal/probe/installation"
	"carbonio-check/internal/words/english"
	"carbonio-check/internal/words/multiline"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

var installLeftoversCheck = &checks.Check{
	ID:       "system.leftovers",
	Title:    "Nothing remains from an earlier installation",
	Headline: checks.Headline{Problem: "an earlier installation remains", Repair: "no earlier installation remains"},
	Why: "If old configuration files remain, Carbonio's installer keeps the old passwords and keys, or stops with an " +
		"error. Purging the packages does not remove these files. The typical error is \"setup of service-discover " +
		"already performed\".",
	Manual: "ls /opt/zextras/conf/localconfig.xml /opt/zextras/.install_history /etc/zextras/service-discover\n" +
		"du -sh /opt/zextras/store",
	Remedy: checks.Fixf("Rename /opt/zextras, /etc/zextras, /etc/carbonio and /var/lib/service-discover, or reinstall " +
		"the operating system."),
	Sources: []platform.Source{
		platform.SourceInstallPlaybook.WithDetail("bootstrap_carbonio"),
		platform.SourceServiceDiscoverRepo.WithDetail("setup"),
	},
	Phases:       preinstallPhases,
	ReportsStage: stage.Remains,
	Probes:       []checks.AnyProbe{leftoversProbe},
	Limits: []string{
		"Mail is sought only in /opt/zextras. Empty directories and mount points are no remains.",
		"If Carbonio runs in a container on this server, its processes count as remains.",
	},
}

var leftoversProbe = checks.NewLocalProbe("leftovers", installation.Observe)

// judgeLeftovers returns a failure for each node that has the remains of an earlier installation.
func judgeLeftovers(in judgeInput) []checks.Finding {
	findings := pernode.Judge(in.scope, in.observations, installLeftoversCheck, leftoversProbe,
		func(result pernode.Result[installation.Signs]) checks.Finding {
			if result.Data.HasPackages {
				return installLeftoversCheck.Skip(result, result.Vantage, "Carbonio packages are already installed")
			}
			return installLeftoversCheck.Pass(result, result.Vantage, "no configuration remains from an earlier installation")
		})
	return in.withFindingsOfStage(stage.Remains, findings, in.reportRemains)
}

// remains holds all that an earlier installation has left on a node.
type remains struct {
	nodeInstallation
	// user is zero unless Carbonio's packages have created it.
	user passwdEntry
}

// reportRemains returns the one failure that stands for the files, processes, packages and user of an earlier installation.
func (in judgeInput) reportRemains(node nodeInstallation) checks.Finding {
	left := remains{nodeInstallation: node}
	for result := range userProbe.Results(in.observations) {
		if user, _ := result.Data(); result.Vantage == node.node && user.Home == carbonioHome {
			left.user = user
		}
	}
	for result := range socketsProbe.Results(in.observations) {
		if listeners, _ := result.Data(); result.Vantage == node.node {
			left.addListeners(listeners)
		}
	}

	finding := installLeftoversCheck.Fail(node.basis, node.node, "an earlier Carbonio installation remains on %s", node.node).
		WithRemedy(left.removalRemedy())
	if node.MailDir != "" {
		finding = installLeftoversCheck.Fail(node.basis, node.node,
			"an earlier Carbonio installation remains on %s, and holds mail", node.node).
			WithRemedy(checks.Fixf("Do not delete anything, and do not run carbonio-bootstrap. Back up %s first. If this "+
				"server should serve the old mail again, install the packages of the same release over the existing files, and "+
				"restore conf/localconfig.xml from a backup if it is gone, because it has the passwords. Otherwise "+
				"use another machine for the new installation, or stop the old programs and rename those directories once "+
				"the backup is tested.", english.List(left.dirs())))
	}
	return finding.Got("%s", multiline.Join(left.describe()))
}

// addListeners adds the processes that only their ports reveal.
func (r *remains) addListeners(listeners []listenerData) {
	for _, listener := range listeners {
		isKnown := func(process installation.Process) bool { return process.Name == listener.Process }
		if listener.isPartOf(stage.Remains) && !slices.ContainsFunc(r.Processes, isKnown) {
			r.Processes = append(slices.Clip(r.Processes), installation.Process{Name: listener.Process})
		}
	}
}

func (r remains) dirs() []string {
	return xslices.Filter(installation.DataDirs, func(dir string) bool { return slices.Contains(r.Paths, dir) })
}

// describe returns a line for each kind of remains.
func (r remains) describe() []string {
	var lines []string
	add := func(format string, names ...string) {
		if names = xslices.SortedUnique(names); cmp.Or(names...) != "" {
			const maxListed = 4
			lines = append(lines, fmt.Sprintf(format, english.ListUpTo(names, maxListed)))
		}
	}

	add("mail in %s", r.MailDir)
	add("%s still running", xslices.Map(r.Processes, func(process installation.Process) string { return process.Name })...)
	for _, file := range installation.SetupFiles {
		if slices.Contains(r.Paths, file.Path) {
			lines = append(lines, "the file "+file.Path+", so "+file.Effect)
		}
	}
	add("signs of use in %s", r.UsedPath)
	add("%s still installed", r.Packages...)
	add("%s removed but not purged", r.RemovedPackages...)
	if r.user.Name != "" {
		lines = append(lines, "the user zextras")
	}
	return lines
}

// removalRemedy returns the steps that make room for a new installation. They delete no data: the directories are renamed
// before any package can remove a file in them. A package that is not purged would not get its configuration files back.
func (r remains) removalRemedy() checks.Remedy {
	var remedy checks.Remedy
	var units, programs []string
	for _, process := range r.Processes {
		if process.Unit != "" {
			units = append(units, process.Unit)
		} else {
			programs = append(programs, process.Name)
		}
	}
	if programs = xslices.SortedUnique(programs); len(programs) > 0 {
		remedy = checks.Fixf("Stop %s, which the earlier installation left running.", english.List(programs)).
			InspectHere("ps -o pid,user,unit,args -C %s", strings.Join(programs, ","))
	}

	var commands []shell.Command
	if len(units) > 0 {
		// The files of the units may be gone, and "disable --now" then stops nothing.
		commands = append(commands, shell.Commandf("systemctl stop %s", xslices.SortedUnique(units)))
	}
	for _, dir := range r.dirs() {
		commands = append(commands, shell.Commandf("mv -T --backup=numbered %s %s", dir, dir+".old"))
	}
	if names := slices.Concat(r.Packages, r.RemovedPackages); len(names) > 0 {
		commands = append(commands, shell.PerOS(shell.Commandf("apt-get purge %s", names), shell.Commandf("dnf remove %s", names)))
	}
	if r.user.Name != "" {
		commands = append(commands, r.user.renameCommands()...)
	}
	if len(commands) == 0 {
		return remedy
	}

	coreFile := installation.VersionPath
	if r.HasVersionFile {
		coreFile = installation.BootstrapPath
	}
	return remedy.Then(checks.Fixf("If you no longer need the old data, unmount any disks in the old directories, move the "+
		"earlier installation out of the way, and check again. The new installation will start with no data.").
		RunHere("%s", unlessInstalled(coreFile, commands...)))
}
