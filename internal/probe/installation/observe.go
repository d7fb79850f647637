package installation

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
	"carbonio-check/checks/carbonio"
	"carbonio-check/checks/packages"
	"carbonio-check/internal/model/programs"
	"carbonio-check/internal/model/stage"
	"carbonio-check/internal/x/xslices"
)

// The files of carbonio-core, and those in which carbonio-bootstrap records its progress and its results.
const (
	VersionPath     = "/opt/zextras/.version"
	BootstrapPath   = "/usr/bin/carbonio-bootstrap"
	HistoryPath     = "/opt/zextras/.install_history"
	LocalConfigPath = "/opt/zextras/conf/localconfig.xml"
	// SlapdConfigDir is slapd's cn=config, which a bootstrap that has never ended overwrites before its first question.
	SlapdConfigDir = "/opt/zextras/data/ldap/config"
)

const (
	meshCredentialsPath = "/etc/zextras/service-discover/cluster-credentials.tar.gpg"
	meshConfigPath      = "/etc/zextras/service-discover/main.json"
	tokenPattern        = "/etc/carbonio/*/service-discover/token"
	doneSetupsPattern   = "/etc/zextras/pending-setups.d/done/*"
)

// DataDirs are the directories that remain after Carbonio's packages are purged.
var DataDirs = []string{"/opt/zextras", "/etc/zextras", "/etc/carbonio", "/var/lib/service-discover"}

// A SetupFile is a file that makes a new installation treat a step as done.
type SetupFile struct{ Path, Effect string }

// SetupFiles lists those files.
var SetupFiles = []SetupFile{
	{LocalConfigPath, "the installer will skip carbonio-bootstrap"},
	{HistoryPath, "carbonio-bootstrap will skip the steps that it lists"},
	{meshCredentialsPath, "the installer will skip the Consul setup"},
	{meshConfigPath, "service-discover will refuse to repeat its setup"},
}

// These patterns match what the packages leave empty or absent.
var (
	mailPatterns = []string{
		"/opt/zextras/store*", "/opt/zextras/index",
		"/opt/zextras/data/postfix/spool/deferred", "/opt/zextras/data/postfix/spool/hold",
	}
	// rotatedLogPatterns show that the services have run for longer than a bootstrap takes.
	rotatedLogPatterns = []string{
		"/opt/zextras/log/mailbox.log.*", "/opt/zextras/log/audit.log.*",
		"/opt/zextras/log/nginx.access.log.*", "/opt/zextras/log/nginx.access.log-*",
	}
	// bootstrapResultPatterns show use only if the history records no bootstrap, because a bootstrap creates them too.
	bootstrapResultPatterns = []string{
		"/opt/zextras/data/ldap/mdb/db/data.mdb", "/opt/zextras/db/data",
		programs.MailboxLog, "/opt/zextras/log/audit.log", "/opt/zextras/log/nginx.access.log",
	}
)

// maxSearchedEntries limits the search for a file in a directory. A larger directory counts as used.
const maxSearchedEntries = 10_000

// Observe returns the signs of this machine. After an error, they are incomplete.
func Observe(ctx context.Context, host checks.Host) (Signs, error) {
	var signs Signs
	if err := signs.readPackages(ctx, host); err != nil {
		return Signs{}, err
	}

	err := signs.readProgress(host)
	if !signs.hasServerPackages() {
		err = cmp.Or(err, signs.findRemains(ctx, host))
	}
	if signs.Stage() != stage.Running {
		err = cmp.Or(err, signs.findUse(host))
	}
	if signs.Stage() == stage.Remains {
		signs.findRemovedPackages(host)
	}
	if len(signs.Unfinished) > 0 || signs.Stage() == stage.Unfinished {
		// Without /proc, as in a mounted image, nothing is running.
		signs.LockHolders, _ = packages.LockHolders(host)
		signs.IsBootstrapping = isBootstrapRunning(ctx, host)
	}

	signs.IsIncomplete = err != nil
	return signs, err
}

func (s *Signs) readPackages(ctx context.Context, host checks.Host) error {
	installed, err := packages.InstalledNames(ctx, host)
	if err != nil {
		return err
	}
	heldOrIncomplete, err := packages.HeldOrIncomplete(host)

	s.AddPackages(installed, heldOrIncomplete)
	s.HasPackages = len(s.Packages) > 0
	return err
}

// AddPackages adds those of the installed and the possibly unfinished packages that are Carbonio's. The first list lacks
// what a killed dpkg has recorded only in its journal.
func (s *Signs) AddPackages(installed []string, candidates []packages.Package) {
	s.Unfinished = xslices.Filter(candidates, func(p packages.Package) bool {
		return !p.IsFullyInstalled() && packages.IsCarbonioName(p.Name)
	})
	unfinished := xslices.Map(s.Unfinished, func(p packages.Package) string { return p.Name })

	s.Packages = xslices.SortedUnique(xslices.Filter(slices.Concat(installed, unfinished), packages.IsCarbonioName))
	s.HasCore = s.HasCore || slices.Contains(s.Packages, CorePackage)
	s.HasAdvanced = s.HasAdvanced || slices.Contains(s.Packages, "carbonio-advanced")
}

// readProgress reads the traces of the steps that follow the packages.
func (s *Signs) readProgress(host checks.Host) error {
	var err error
	if s.HasVersionFile, err = host.Exists(VersionPath); err != nil {
		return err
	}

	history, err := host.ReadFile(HistoryPath)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	var wasUpgraded bool
	if s.BootstrapStep, wasUpgraded = parseHistory(history); wasUpgraded {
		s.UsedPath = HistoryPath
	}

	// pending-setups needs the mesh, so its traces show both steps.
	if isAbsent(host, doneSetupsPattern, tokenPattern) {
		s.LacksMesh = isAbsent(host, meshConfigPath, meshCredentialsPath, "/var/lib/service-discover/data/*")
		waiting, _ := host.Glob("/etc/zextras/pending-setups.d/*.sh")
		s.LacksSetups = len(waiting) > 0
	} else if s.HasCore && s.BootstrapStep != lastBootstrapStep {
		// The latest step that has left a trace decides. The playbook skips a bootstrap that was once interrupted, and the
		// disk with the history may be unmounted.
		s.UsedPath = cmp.Or(s.UsedPath, path.Dir(doneSetupsPattern))
	}

	s.LacksLocalConfig = isAbsent(host, LocalConfigPath)

	// Only root can read the name, and it is needed only if the history records nothing.
	name, err := ServerName(host)
	s.HasServerName = name != ""
	if s.BootstrapStep != "" {
		return nil
	}
	return err
}

// ServerName returns Carbonio's name for this node, or "" if carbonio-bootstrap has not stored one.
func ServerName(host checks.Host) (string, error) {
	name, err := carbonio.LocalConfig(host, "zimbra_server_hostname")

	// Until carbonio-bootstrap has run, the name is "localhost".
	if errors.Is(err, fs.ErrNotExist) || name == "localhost" {
		return "", nil
	}
	return name, err
}

// parseHistory returns the last step that carbonio-bootstrap completed, and whether carbonio-core was installed again
// after any step. The history has lines such as "1766000000: CONFIGURED configSetupLdap". Steps after "END" are
// ignored, because the node has been set up by then.
func parseHistory(history string) (step string, wasUpgraded bool) {
	for line := range strings.Lines(history) {
		switch fields := strings.Fields(line); {
		case len(fields) != 3:
		case fields[1] == "INSTALLED" && fields[2] == CorePackage:
			wasUpgraded = step != ""
		case fields[1] == "CONFIGURED" && step != lastBootstrapStep:
			step = fields[2]
		}
	}
	return step, wasUpgraded
}

// glob is like [checks.Host.Glob], but also returns the error for a plain path that cannot be examined.
func glob(host checks.Host, pattern string) ([]string, error) {
	if strings.Contains(pattern, "*") {
		return host.Glob(pattern)
	}

	if exists, err := host.Exists(pattern); !exists {
		return nil, err
	}
	return []string{strings.TrimPrefix(pattern, "/")}, nil
}

// isAbsent reports whether it is certain that none of the patterns matches a file.
func isAbsent(host checks.Host, patterns ...string) bool {
	return xslices.All(patterns, func(pattern string) bool {
		matches, err := glob(host, pattern)
		return err == nil && len(matches) == 0
	})
}

// findRemains collects what a node without a server's packages still has.
func (s *Signs) findRemains(ctx context.Context, host checks.Host) error {
	var firstErr error
	for _, candidate := range slices.Concat(DataDirs, xslices.Map(SetupFiles, func(file SetupFile) string { return file.Path })) {
		exists, err := host.Exists(candidate)
		firstErr = cmp.Or(firstErr, err)
		if exists {
			s.Paths = append(s.Paths, candidate)
		}
	}

	processes, _ := host.Machine.Processes(ctx) // A mounted image has none.
	for _, process := range processes {
		if own, isOwn := FindProcess(host, process); isOwn && !slices.Contains(s.Processes, own) {
			s.Processes = append(s.Processes, own)
		}
	}
	return firstErr
}

// findRemovedPackages collects the packages that were not purged. dpkg keeps the list of their files.
func (s *Signs) findRemovedPackages(host checks.Host) {
	lists, _ := host.Glob("/var/lib/dpkg/info/*.list")
	for _, list := range lists {
		name := strings.TrimSuffix(path.Base(list), ".list")
		if packages.IsCarbonioName(name) && !slices.Contains(s.Packages, name) {
			s.RemovedPackages = append(s.RemovedPackages, name)
		}
	}
}

// findUse searches for mail, and for other signs that the node has been in use.
func (s *Signs) findUse(host checks.Host) error {
	patterns := rotatedLogPatterns
	if s.BootstrapStep == "" {
		patterns = slices.Concat(patterns, bootstrapResultPatterns)
	}

	mailDir, mailErr := findContent(host, mailPatterns)
	usedPath, useErr := findContent(host, patterns)
	s.MailDir = mailDir
	s.UsedPath = cmp.Or(s.UsedPath, usedPath)
	return cmp.Or(mailErr, useErr)
}

// findContent returns the first match of the patterns that is, or contains, a file that is not empty.
func findContent(host checks.Host, patterns []string) (string, error) {
	var firstErr error
	for _, pattern := range patterns {
		matches, err := glob(host, pattern)
		firstErr = cmp.Or(firstErr, err)

		for _, match := range matches {
			found, err := hasContent(host.Files, match)
			if found {
				return "/" + match, nil
			}
			firstErr = cmp.Or(firstErr, err)
		}
	}
	return "", firstErr
}

// hasContent reports whether root is, or contains, a file that is not empty. A link inside it counts, because it may lead
// to another disk.
func hasContent(files fs.FS, root string) (found bool, err error) {
	searched := 0
	err = fs.WalkDir(files, root, func(_ string, entry fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		if entry.Name() == "lost+found" {
			return fs.SkipDir
		}

		searched++
		if !entry.IsDir() {
			info, err := entry.Info()
			found = err != nil || info.Size() > 0
		}
		if found = found || searched > maxSearchedEntries; found {
			return fs.SkipAll
		}
		return nil
	})
	return found, err
}

// isBootstrapRunning reports whether carbonio-bootstrap, or the script that does its work, is running. The command
// line of a script starts with its interpreter.
func isBootstrapRunning(ctx context.Context, host checks.Host) bool {
	processes, _ := host.Machine.Processes(ctx)
	return slices.ContainsFunc(processes, func(process checks.Process) bool {
		if process.Name == "carbonio-bootst" { // The kernel keeps 15 characters of a name.
			return true
		}
		if !slices.Contains([]string{"bash", "perl", "setup.pl"}, process.Name) {
			return false
		}

		commandLine, _ := host.ReadFile(fmt.Sprintf("/proc/%d/cmdline", process.PID))
		args := strings.Split(commandLine, "\x00")
		return len(args) > 1 && (args[1] == "/opt/zextras/libexec/setup.pl" || path.Base(args[1]) == path.Base(BootstrapPath))
	})
}
