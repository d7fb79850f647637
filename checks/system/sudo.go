package system

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"slices"
	"strings"
	"syscall"

	"carbonio-check/checks"
	"carbonio-check/checks/fix"
	"carbonio-check/checks/shell"
	"carbonio-check/internal/judge/pernode"
	"carbonio-check/internal/model/cite"
	"carbonio-check/internal/remedy/fixtext"
	"carbonio-check/internal/remedy/managed"
	"carbonio-check/internal/remedy/permissions"
	"carbonio-check/internal/remedy/safecmd"
	"carbonio-check/internal/words/english"
	"carbonio-check/internal/words/limits"
	"carbonio-check/internal/x/lazyregexp"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

const (
	sudoersPath = "/etc/sudoers"
	sudoersDir  = "/etc/sudoers.d"
	// carbonioSudoersPath is the file that carbonio-core installs.
	carbonioSudoersPath = sudoersDir + "/carbonio"
	// maxSudoersFiles limits how many included files are read.
	maxSudoersFiles = 1000
)

var sudoCheck = &checks.Check{
	ID:       "system.sudo",
	Title:    "sudo reads the rules in /etc/sudoers.d",
	Headline: checks.Headline{Problem: "sudo ignores /etc/sudoers.d", Repair: "sudo reads /etc/sudoers.d"},
	Why: "Carbonio puts its sudo rules into /etc/sudoers.d, and cannot configure or start Postfix without them. " +
		"Hardened systems sometimes lack the line that includes this directory.",
	Manual: "grep includedir /etc/sudoers\ngrep sudoers /etc/nsswitch.conf",
	Remedy: checks.Fixf(`Use visudo to add the line "@includedir /etc/sudoers.d" at the end of sudo's rules.`),
	Sources: []platform.Source{
		platform.SourceCoreRepo.WithDetail("conf/sudoers.d/carbonio, carbonio-configd.service"),
		cite.ManPage("sudoers", 5),
	},
	Phases: preinstallPhases,
	Probes: []checks.AnyProbe{sudoProbe},
	Limits: []string{
		"The check is skipped without root, and if nsswitch.conf has sudo take its rules only from LDAP or SSSD.",
		limits.Sentence("Only the lines that include other files are examined, in at most %s files. The rules are not "+
			"validated or stored.", maxSudoersFiles),
	},
}

var sudoProbe = func() *checks.LocalProbe[sudoData] {
	probe := checks.NewLocalProbe("sudo", observeSudo)
	probe.Root = "/etc/sudoers is read"
	return probe
}()

// sudoData describes where sudo takes its rules from.
type sudoData struct {
	IsInstalled bool `json:",omitempty"`
	// OtherSources are the sources in nsswitch.conf, if files are not among them. The other fields are then not set.
	OtherSources []string `json:",omitempty"`
	// File is the file with which sudo begins.
	File      string `json:",omitempty"`
	IsMissing bool   `json:",omitempty"`
	IsDenied  bool   `json:",omitempty"`
	// IncludesCarbonio is set if File leads to /etc/sudoers.d, or to Carbonio's file there.
	IncludesCarbonio bool `json:",omitempty"`
	// IsDirectoryUnsafe is set if others than root can write to /etc/sudoers.d, so that sudo ignores it.
	IsDirectoryUnsafe bool `json:",omitempty"`
}

var (
	// sudoSourcesPattern matches the line of nsswitch.conf for sudo, which reads only the first one.
	sudoSourcesPattern = lazyregexp.New(`(?im)^[ \t]*sudoers:([^#\n]*)`)
	sudoersFilePattern = lazyregexp.New(`(?m)^[ \t]*Plugin[ \t]+sudoers_\w+[^#\n]*\ssudoers_file=(/[^\s:#]+)`)
	// sudoersIncludePattern captures "dir" or nothing, and a quoted or a bare path. An indented "#include" is a comment.
	sudoersIncludePattern = lazyregexp.New(`(?m)^(?:#|[ \t]*@)include(dir)?[ \t]+(?:"([^"\n]+)"|((?:\\.|\S)+))`)
	escapePattern         = lazyregexp.New(`\\(.)`)
)

func observeSudo(ctx context.Context, host checks.Host) (sudoData, error) {
	program := findTool(host, "sudo").Path
	data := sudoData{IsInstalled: program != "", File: sudoersPath}

	// sudo-rs reads neither nsswitch.conf nor sudo.conf, and prefers a file of its own. Both programs use their defaults
	// in place of a file that they cannot read.
	if target := fix.ReadLinkTarget(host, program); strings.Contains(target, "/cargo/") || strings.HasSuffix(target, "sudo-rs") {
		if exists, _ := host.Exists(sudoersPath + "-rs"); exists {
			data.File += "-rs"
		}
	} else {
		nsswitch, _ := host.ReadFile("/etc/nsswitch.conf")
		if sources := parseSudoSources(nsswitch); len(sources) > 0 && !slices.Contains(sources, "files") {
			return sudoData{IsInstalled: data.IsInstalled, OtherSources: sources}, nil
		}

		config, _ := host.ReadFile("/etc/sudo.conf")
		if match := sudoersFilePattern.FindStringSubmatch(config); match != nil {
			data.File = match[1]
		}
	}

	if info, err := fs.Stat(host.Files, sudoersDir[1:]); err == nil {
		data.IsDirectoryUnsafe = isWritableByOthersThanRoot(info)
	}

	exists, err := host.Exists(data.File)
	data.IsMissing = !exists && err == nil
	data.IncludesCarbonio, err = includesCarbonioRules(ctx, host, data.File)
	data.IsDenied = errors.Is(err, fs.ErrPermission) && host.Machine.UID() != 0
	if err != nil && !data.IsDenied {
		return sudoData{}, err
	}
	return data, nil
}

func isWritableByOthersThanRoot(info fs.FileInfo) bool {
	stat, hasOwner := info.Sys().(*syscall.Stat_t)
	return info.Mode()&0o002 != 0 || hasOwner && (stat.Uid != 0 || stat.Gid != 0 && info.Mode()&0o020 != 0)
}

// parseSudoSources returns the sources of rules that sudo knows in the content of nsswitch.conf.
func parseSudoSources(nsswitch string) []string {
	match := sudoSourcesPattern.FindStringSubmatch(nsswitch)
	if match == nil {
		return nil
	}

	listed := strings.Fields(strings.ToLower(match[1]))
	return xslices.Filter([]string{"files", "ldap", "sss"}, func(source string) bool { return slices.Contains(listed, source) })
}

// includesCarbonioRules reports whether sudo gets from the first file to the one that Carbonio will install.
func includesCarbonioRules(ctx context.Context, host checks.Host, first string) (bool, error) {
	hostname, _ := host.Machine.Hostname()
	shortName, _, _ := strings.Cut(hostname, ".")
	resolve := func(name string) string { return cmp.Or(fix.ReadLinkTarget(host, name), name) }

	files := []string{first}
	for i := 0; i < len(files); i++ {
		if i == maxSudoersFiles || ctx.Err() != nil {
			return false, cmp.Or(ctx.Err(), fmt.Errorf("%s includes more than %d files", first, maxSudoersFiles))
		}
		content, err := host.ReadFile(files[i])
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return false, err
		}

		for _, include := range parseSudoersIncludes(content, path.Dir(files[i]), shortName) {
			if include.isDir && resolve(include.path) == resolve(sudoersDir) || include == (sudoersInclude{path: carbonioSudoersPath}) {
				return true, nil
			}

			included, err := include.listFiles(host)
			if err != nil {
				return false, err
			}
			files = append(files, xslices.Filter(included, func(name string) bool { return !slices.Contains(files, name) })...)
		}
	}
	return false, nil
}

// A sudoersInclude is a line that includes a file, or the files of a directory.
type sudoersInclude struct {
	path  string
	isDir bool
}

// parseSudoersIncludes returns the includes of a file in dir, with absolute paths.
func parseSudoersIncludes(content, dir, shortHostname string) []sudoersInclude {
	return xslices.Map(sudoersIncludePattern.FindAllStringSubmatch(content, maxSudoersFiles), func(match []string) sudoersInclude {
		name := match[2] + escapePattern.ReplaceAllString(match[3], "$1")
		name = strings.ReplaceAll(name, "%h", shortHostname)
		if !path.IsAbs(name) {
			name = path.Join(dir, name)
		}
		return sudoersInclude{path: path.Clean(name), isDir: match[1] != ""}
	})
}

// listFiles returns the files that sudo reads. In a directory, it skips the names that backups have.
func (s sudoersInclude) listFiles(host checks.Host) ([]string, error) {
	if !s.isDir {
		return []string{s.path}, nil
	}

	names, err := host.Glob(s.path + "/*")
	names = xslices.Filter(names, func(name string) bool {
		info, err := fs.Stat(host.Files, name)
		return err == nil && info.Mode().IsRegular() && !strings.Contains(path.Base(name), ".") && !strings.HasSuffix(name, "~")
	})
	return xslices.Map(names, func(name string) string { return "/" + name }), err
}

func judgeSudo(result pernode.Result[sudoData]) checks.Finding {
	node, data := result.Vantage, result.Data

	switch {
	case len(data.OtherSources) > 0:
		return sudoCheck.Skip(result, node, "sudo takes its rules from %s, so the rules in %s must be copied there",
			english.List(data.OtherSources), carbonioSudoersPath)
	case data.IsDenied:
		return sudoCheck.Skip(result, node, "checking %s requires root privileges", data.File)
	case data.IsMissing && !data.IsInstalled:
		return sudoCheck.Skip(result, node, "sudo is not installed, and Carbonio's packages will install it with its default rules")
	case data.IsMissing:
		return sudoCheck.Fail(result, node, "%s does not exist, so sudo will refuse Carbonio's commands", data.File).
			WithRemedy(checks.Fixf("Restore %s from a backup or from the package sudo.", data.File))
	case !data.IncludesCarbonio:
		return sudoCheck.Fail(result, node, "%s does not include %s, so sudo will ignore Carbonio's rules", data.File, sudoersDir).
			WithRemedy(includeSudoersDirRemedy(data, result.Node.OS))
	case data.IsDirectoryUnsafe:
		protect := permissions.Change{Targets: []permissions.Target{permissions.SystemFile(sudoersDir)}, Owner: "root", Group: "root", Mode: "go-w"}
		return sudoCheck.Fail(result, node, "users other than root can write to %s, so sudo will ignore Carbonio's rules there", sudoersDir).
			WithRemedy(checks.Fixf("Remove any file from %s that you do not trust, because sudo will obey it.", sudoersDir).
				InspectHere("ls -l %s", sudoersDir).
				Then(protect.Remedy(checks.Fixf("Then protect the directory."))))
	}
	return sudoCheck.Pass(result, node, "sudo reads the rules in %s", sudoersDir)
}

// includeSudoersDirRemedy returns a remedy that is no task of the playbook, because the files that are already in the
// directory may grant rights that somebody has withdrawn on purpose.
func includeSudoersDirRemedy(data sudoData, os checks.OS) checks.Remedy {
	line := "@includedir " + sudoersDir
	if isRHEL(os) { // sudo knows "@" since 1.9.1, and RHEL 8 began with an older one.
		line = "#includedir " + sudoersDir
	}

	remedy := checks.Fixf("Review the files in %s, because their rules will take effect too.", sudoersDir).
		InspectHere("grep -rs . %s", sudoersDir)
	if !data.IsInstalled {
		remedy = remedy.Then(checks.Fixf("Install sudo, and keep the existing %s.", data.File).Do(fix.InstallPackage{Name: "sudo"}))
	}

	// visudo runs beside the file, so that it finds what the file includes by a relative path.
	appendLine := safecmd.Unless(shell.Commandf("grep -qxF %s %s", line, data.File),
		safecmd.ReplaceSteps(data.File, safecmd.Backup(data.File),
			shell.Commandf(`cat %s > "$new"`, data.File),
			shell.Commandf(`printf '\n%%s\n' %s >> "$new"`, line),
			shell.Commandf(`(cd %s && visudo -cf - < "$new")`, path.Dir(data.File)))...)
	appendLine = fixtext.AsEdits(appendLine,
		checks.Edit{Path: data.File, New: line, Remark: "add this at the end with visudo, which tests the syntax"})
	return remedy.Then(checks.Fixf("If your security policy allows it, make %s include %s.", data.File, sudoersDir).
		Do(managed.Edit(appendLine, data.File)))
}
