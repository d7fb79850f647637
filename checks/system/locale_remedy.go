package system

import (
	"cmp"
	"maps"
	"regexp"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/fix"
	"carbonio-check/checks/shell"
	"carbonio-check/internal/remedy/fixtext"
	"carbonio-check/internal/remedy/safecmd"
	"carbonio-check/internal/x/xslices"
)

// remedy returns the steps that fix every problem with the system locale.
func (d localeData) remedy(os checks.OS) checks.Remedy {
	files := d.systemLocaleFiles(os)
	remedy := disableOverridesRemedy(slices.Concat(files, d.filesWithPath(etcEnvironmentPath)))

	isMissing := !slices.ContainsFunc(d.Generated, isUSEnglishUTF8)
	switch {
	case isMissing && isRHEL(os):
		remedy = remedy.Then(checks.Fixf("Install the locale en_US.UTF-8.").Automate(fix.InstallPackage{Name: "glibc-langpack-en"}))
	case isMissing && d.NoGenerator:
		remedy = remedy.Then(checks.Fixf("Install the program that generates locales.").Automate(fix.InstallPackage{Name: "locales"}))
	}

	if len(files) == 0 {
		files = []localeFile{{Path: chooseByDistribution(os, ubuntuLocalePath, rhelLocalePath)}}
	}
	for _, file := range files {
		if !isUSEnglishUTF8(file.Vars["LANG"]) {
			action := setSystemLocale{File: file}
			remedy = remedy.Then(checks.Fixf("Set the system locale in %s.", file.Path).Automate(action))
		}
	}

	// Generating comes last, so that the playbook can edit both files in one task.
	if isMissing && !isRHEL(os) {
		remedy = remedy.Then(checks.Fixf("Generate the locale en_US.UTF-8.").Automate(generateLocale{}))
	}
	return remedy
}

// disableOverridesRemedy returns the steps that comment out each variable that overrides the system locale.
func disableOverridesRemedy(files []localeFile) checks.Remedy {
	var remedy checks.Remedy
	for _, file := range files {
		overrides := maps.Clone(file.Vars)
		maps.DeleteFunc(overrides, func(key, value string) bool {
			isSystemLocale := key == "LANG" && file.Path != etcEnvironmentPath
			isValidName := strings.Trim(key, "ABCDEFGHIJKLMNOPQRSTUVWXYZ_") == ""
			return isSystemLocale || !isValidName || !isNonUSLocale(key, value)
		})

		if len(overrides) > 0 {
			action := commentOutVariables{Path: file.realPath(), Observed: overrides}
			sentence := checks.Fixf("Comment out the other locales in %s, unless another program needs them. From release "+
				"26.12, Carbonio's installer accepts only en_US.UTF-8.", file.Path)
			remedy = remedy.Then(sentence.Automate(action))
		}
	}
	return remedy
}

const localeGenPath = "/etc/locale.gen"

// generateLocale compiles en_US.UTF-8 on Ubuntu. The program locale-gen also enables it in /etc/locale.gen.
type generateLocale struct{}

// Writes implements [checks.FileAction].
func (generateLocale) Writes() []string { return []string{localeGenPath} }

// Command implements [checks.Action].
func (generateLocale) Command() shell.Command {
	return shell.Commandf("locale-gen --keep-existing en_US.UTF-8")
}

// Automation implements [checks.AutomatableAction]. ansible.builtin has no module for locales.
// The first task makes the change to /etc/locale.gen that locale-gen would make, but with a diff and a backup.
func (generateLocale) Automation() checks.Automation {
	enable := localeLineTask(localeGenPath, `^[# \t]*en_US\.UTF-8 UTF-8`, "en_US.UTF-8 UTF-8")
	generate := checks.Task{
		Name:   "Generate the locale",
		Module: "ansible.builtin.command",
		Args:   map[string]checks.TaskValue{"cmd": checks.TaskText("locale-gen --keep-existing en_US.UTF-8")},
		Keywords: map[string]checks.TaskValue{
			"register":     checks.TaskText("locale_gen"),
			"changed_when": checks.TaskExpression("'en_US.UTF-8...' in locale_gen.stdout"),
		},
	}

	return checks.Automation{
		Tasks:           []checks.Task{enable, generate},
		Edits:           []checks.Edit{{Path: localeGenPath, New: "en_US.UTF-8 UTF-8"}},
		HasPlainCommand: true,
		DoneTest:        shell.Commandf("locale -a | grep -qxF en_US.utf8"),
	}
}

// setSystemLocale sets LANG to en_US.UTF-8 in one of the system's locale files.
type setSystemLocale struct{ File localeFile }

// Writes implements [checks.FileAction].
func (a setSystemLocale) Writes() []string { return []string{a.File.Path, a.File.realPath()} }

// Command implements [checks.Action].
func (a setSystemLocale) Command() shell.Command {
	// The file is named because the default differs between Ubuntu 22.04 and 24.04.
	// Without --no-checks, update-locale refuses a locale that is not generated yet.
	ubuntu := shell.Commandf("update-locale --no-checks --locale-file %s LANG=en_US.UTF-8", a.File.Path)
	setLocale := shell.PerOS(ubuntu, shell.Commandf("localectl set-locale LANG=en_US.UTF-8"))
	return safecmd.Chain(safecmd.BackupIfPresent(a.File.Path), setLocale).ByHand(fixtext.Editing(a.Automation().Edits...))
}

// Automation implements [checks.AutomatableAction].
func (a setSystemLocale) Automation() checks.Automation {
	observed := a.File.Vars["LANG"]
	if !shell.IsHarmless(observed) {
		return checks.Automation{}
	}

	edit := checks.Edit{Path: a.File.Path, New: "LANG=en_US.UTF-8"}
	if observed != "" {
		edit.Old = "LANG=" + observed
	}
	return checks.Automation{
		Tasks:         []checks.Task{localeLineTask(a.File.realPath(), assignmentPattern("LANG"), "LANG=en_US.UTF-8")},
		Preconditions: []checks.Precondition{requireVariable(a.File.Path, "LANG", observed)},
		Edits:         []checks.Edit{edit},
		DoneTest:      shell.Commandf(`grep -E '^\s*(export )?LANG=' %s | tail -n 1 | grep -qF en_US.UTF-8`, a.File.Path),
	}
}

// localeLineTask returns a task that replaces the line that matches the pattern, or else adds the line.
func localeLineTask(path, pattern, line string) checks.Task {
	return checks.Task{
		Name:   "Configure the locale",
		Module: "ansible.builtin.lineinfile",
		Args: map[string]checks.TaskValue{
			"path":   checks.TaskText(path),
			"regexp": checks.TaskText(pattern),
			"line":   checks.TaskText(line),
			"create": checks.TaskFlag(true),
			"mode":   checks.TaskText("0644"),
			"backup": checks.TaskFlag(true),
		},
	}
}

// commentOutVariables turns the lines that set some variables into comments.
type commentOutVariables struct {
	Path string
	// Observed holds the current values by name.
	Observed map[string]string
}

func (a commentOutVariables) names() []string { return slices.Sorted(maps.Keys(a.Observed)) }

// Writes implements [checks.FileAction].
func (a commentOutVariables) Writes() []string { return []string{a.Path} }

// Command implements [checks.Action].
func (a commentOutVariables) Command() shell.Command {
	command := safecmd.Edit(a.Path, `sed -E -i --follow-symlinks 's/%s/# &/' %s`, a.sedPattern(), a.Path)
	return fixtext.AsEdits(command, a.Automation().Edits...)
}

func (a commentOutVariables) sedPattern() shell.Command {
	names := xslices.Map(a.names(), func(name string) shell.Command { return shell.Commandf("%s", name) })
	return shell.Commandf(`^\s*(export )?(%s)=`, shell.Join("|", names...))
}

// Automation implements [checks.AutomatableAction].
func (a commentOutVariables) Automation() checks.Automation {
	if !shell.IsHarmless(slices.Collect(maps.Values(a.Observed))...) {
		return checks.Automation{}
	}

	pattern := assignmentPattern("(" + strings.Join(a.names(), "|") + ")")
	return checks.Automation{
		Tasks: []checks.Task{fix.ReplaceTask("Comment out other locales", a.Path, pattern, `# \g<0>`)},
		Preconditions: xslices.Map(a.names(), func(name string) checks.Precondition {
			return requireVariable(a.Path, name, a.Observed[name])
		}),
		Edits: xslices.Map(a.names(), func(name string) checks.Edit {
			line := name + "=" + a.Observed[name]
			return checks.Edit{Path: a.Path, Old: line, New: "# " + line}
		}),
		DoneTest: shell.Commandf("! grep -qE '%s' %s", a.sedPattern(), a.Path),
	}
}

// assignmentPattern returns the regular expression of Python for the start of a line that sets a variable.
func assignmentPattern(namePattern string) string { return `^[ \t]*(export )?` + namePattern + "=" }

// requireVariable returns the precondition that a locale variable is unset, as observed, or en_US.UTF-8.
// Only its last assignment counts.
func requireVariable(path, name, observed string) checks.Precondition {
	assignment := assignmentPattern(name)
	allowedValue := `["']?(` + regexp.QuoteMeta(observed) + `|en_US\.(UTF-8|utf8))["']?\s*$`

	return checks.Precondition{
		Path:         path,
		Pattern:      assignment + `(?!` + allowedValue + `)(?![\s\S]*` + assignment + `)`,
		MustNotMatch: true,
		Expected:     name + " is " + cmp.Or(observed, "unset") + " or en_US.UTF-8",
	}
}
