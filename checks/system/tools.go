package system

import (
	"cmp"
	"context"
	"path"
	"strconv"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/fix"
	"carbonio-check/internal/judge/pernode"
	"carbonio-check/internal/judge/soleserver"
	"carbonio-check/internal/model/headline"
	"carbonio-check/internal/words/errortext"
	"carbonio-check/internal/x/lazyregexp"
	"carbonio-check/platform"
)

var requiredToolsCheck = &checks.Check{
	ID:       "system.tools",
	Title:    "The programs that Carbonio and Ansible need are installed",
	Headline: checks.Headline{Problem: "a needed program cannot be run", Repair: "the needed programs run now"},
	Why: "Ansible needs Python 3, and Carbonio's tools need Perl. Before the installation, missing Perl is only a warning, " +
		"because Carbonio's packages depend on it and so install it. " +
		"If Ansible does not log in as root, it also needs the package acl to run tasks as the users zextras and postgres. " +
		"ansible-core 2.17 and newer do not work with Python 3.6 on RHEL 8. With ansible-core 2.17 to 2.20, installing " +
		"a newer Python does not solve this problem. See the check control.ansible.",
	Manual: "python3 --version; perl --version; setfacl --version",
	Remedy: checks.Fixf("Install Python 3 and Perl.").
		Do(fix.InstallPackage{Name: "python3"}).
		Do(fix.InstallPackage{Name: "perl"}),
	Sources: []platform.Source{
		platform.SourceManualRequirements,
		platform.SourceReleaseNotes.WithDetail("ZCT-1937"),
		platform.SourceReleaseNotes.WithDetail("ZTD-670"),
	},
	Probes: []checks.AnyProbe{toolsProbe},
}

var toolsProbe = checks.NewLocalProbe("tools", observeTools)

// toolData describes a program that Carbonio or Ansible needs.
type toolData struct {
	Name string `json:"name"`
	// Path is the location of the program. It is empty if the program was not found.
	Path             string   `json:"path,omitempty"`
	Version          string   `json:"version,omitempty"`
	MissingLibraries []string `json:"missing,omitempty"`
	// LoginUser is the user as whom Ansible has logged in to run this probe with sudo. It is recorded only for setfacl.
	LoginUser string `json:"login_user,omitempty"`
	// Err is set if the program could not be searched for or examined.
	Err checks.ProbeError `json:"unseen,omitzero"`
}

// pythonVersionPattern matches the version in "Python 3.10.12".
var pythonVersionPattern = lazyregexp.New(`[0-9]+\.[0-9]+\S*`)

func observeTools(ctx context.Context, host checks.Host) ([]toolData, error) {
	python := findTool(host, "python3")
	if python.Path != "" {
		output, err := host.Run(ctx, python.Path, "--version")
		python.Version = pythonVersionPattern.FindString(output)
		python.Err = checks.ClassifyError(err)
	}

	netcat := findTool(host, "netcat")
	if netcat.Path != "" {
		output, err := host.Run(ctx, "ldd", netcat.Path)
		netcat.MissingLibraries = parseMissingLibraries(output)
		netcat.Err = checks.ClassifyError(err)
	}

	setfacl := findTool(host, "setfacl")
	setfacl.LoginUser = findAnsibleLoginUser(host)

	return []toolData{python, findTool(host, "perl"), netcat, setfacl}, nil
}

// findAnsibleLoginUser returns the user as whom Ansible has logged in, if Ansible runs this program with sudo.
// Otherwise it returns "". Ansible starts each command for sudo by printing a marker.
func findAnsibleLoginUser(host checks.Host) string {
	// The error is ignored, because a process can always read its own environment.
	variables, _ := host.Environ("SUDO_")
	if !strings.Contains(variables["SUDO_COMMAND"], "BECOME-SUCCESS-") {
		return ""
	}
	return variables["SUDO_USER"]
}

// findTool searches the standard directories for a program and returns its location.
func findTool(host checks.Host, name string) toolData {
	var lastErr error
	for _, dir := range []string{"/usr/bin", "/bin", "/usr/local/bin", "/usr/sbin", "/sbin"} {
		exists, err := host.Exists(path.Join(dir, name))
		if exists {
			return toolData{Name: name, Path: path.Join(dir, name)}
		}
		lastErr = cmp.Or(err, lastErr)
	}
	return toolData{Name: name, Err: checks.ClassifyError(lastErr)}
}

// parseMissingLibraries returns the libraries that ldd lists in lines such as "libbsd.so.0 => not found".
func parseMissingLibraries(lddOutput string) []string {
	var missing []string
	for line := range strings.Lines(lddOutput) {
		if name, location, ok := strings.Cut(line, "=>"); ok && strings.TrimSpace(location) == "not found" {
			missing = append(missing, strings.TrimSpace(name))
		}
	}
	return missing
}

// judgeTools returns one finding for each program. It judges netcat only on a RHEL node with Carbonio installed,
// because service-discover calls netcat there and netcat may lack a shared library.
func judgeTools(result pernode.Result[[]toolData]) []checks.Finding {
	needsNetcat := isCarbonioInstalled(result.Node) && isRHEL(result.Node.OS)

	var findings []checks.Finding
	for _, tool := range result.Data {
		switch {
		case tool.Name == "setfacl":
			findings = append(findings, judgeACL(result, tool)...)
		case tool.Name != "netcat" || needsNetcat && tool.Path != "":
			findings = append(findings, judgeTool(result, tool))
		}
	}
	return findings
}

// judgeACL returns a finding on the package acl if Ansible is about to log in as another user than root. Ansible then
// needs setfacl to pass its files to the users zextras and postgres.
func judgeACL(result pernode.Result[[]toolData], setfacl toolData) []checks.Finding {
	const target = "acl"

	user := cmp.Or(setfacl.LoginUser, inventoryLoginUser(result.Scope, result.Vantage))
	isInstallerDue := result.Node.Phase == checks.Preinstall || !result.Scope.Upgrade.IsZero()

	switch {
	case user == "" || user == "root" || !isInstallerDue || result.Scope.Topology.HostList != nil:
		return nil
	case setfacl.Path != "":
		return []checks.Finding{requiredToolsCheck.Pass(result, target, "the package acl is installed")}
	case setfacl.Err.Code != "":
		return []checks.Finding{requiredToolsCheck.Unknown(result, target, "could not check whether acl is installed because %s", setfacl.Err)}
	}

	return []checks.Finding{requiredToolsCheck.Fail(result, target,
		"the package acl is not installed, but Ansible needs it when logging in as %s instead of root", user).
		WithRemedy(checks.Fixf("Install the acl package.").Automate(fix.InstallPackage{Name: "acl"}))}
}

// inventoryLoginUser returns the user as whom the inventory makes Ansible log in to a node, or "" if that is not known.
func inventoryLoginUser(scope checks.Scope, node string) string {
	inventory := scope.Topology.Inventory
	if inventory == nil {
		return ""
	}

	for _, key := range []string{"ansible_ssh_user", "ansible_user"} {
		if variable, isSet := inventory.VarByHost(key)[node]; isSet && variable.Opaque == "" {
			return variable.Value
		}
	}
	return ""
}

func judgeTool(result pernode.Result[[]toolData], tool toolData) checks.Finding {
	switch {
	case len(tool.MissingLibraries) > 0:
		return requiredToolsCheck.Fail(result, tool.Name,
			"%s cannot start because it is missing %s", tool.Path, strings.Join(tool.MissingLibraries, ", ")).
			WithRemedy(checks.Fixf("Install the library that netcat needs.").RunHere("dnf install -y libbsd"))

	case tool.Name == "netcat" && tool.Err.Code != "":
		return requiredToolsCheck.Unknown(result, tool.Name, "could not check whether %s starts because %s", tool.Path, tool.Err)

	case tool.Name == "netcat":
		return requiredToolsCheck.Pass(result, tool.Name, "the libraries that netcat needs are installed")

	case tool.Path == "" && tool.Err.Code != "":
		return requiredToolsCheck.Unknown(result, tool.Name,
			"could not check whether %s is installed because %s", tool.Name, tool.Err)

	case tool.Path == "":
		return judgeMissingTool(result, tool.Name).
			WithRemedy(checks.Fixf("Install %s.", tool.Name).Do(fix.InstallPackage{Name: tool.Name}))

	case tool.Name == "python3":
		return judgePythonVersion(result, tool)
	}
	return requiredToolsCheck.Pass(result, tool.Name, "%s is installed", tool.Name)
}

// judgeMissingTool returns a failure, except for Perl before the installation. The manual lists Perl as a requirement, but
// carbonio-core depends on it.
func judgeMissingTool(result pernode.Result[[]toolData], name string) checks.Finding {
	if name == "perl" && result.Node.Phase == checks.Preinstall {
		return requiredToolsCheck.Warn(result, name, "perl is not installed yet, but Carbonio's packages will install it")
	}
	finding := requiredToolsCheck.Fail(result, name, "%s is not installed", name)
	return headline.Mark(finding, name+" is not installed", name+" is installed now")
}

func judgePythonVersion(result pernode.Result[[]toolData], python toolData) checks.Finding {
	pass := requiredToolsCheck.Pass(result, python.Name, "Python %s is installed", python.Version)

	switch {
	case python.Version == "":
		return requiredToolsCheck.Unknown(result, python.Name,
			"could not read the version of %s because %s",
			python.Path, errortext.Clause(cmp.Or(python.Err.String(), "its output was not recognized")))

	case !soleserver.UsesPlaybooks(result.Scope):
		return pass

	case isBeforePython37(python.Version):
		return requiredToolsCheck.Warn(result, python.Name,
			"%s is version %s, which is too old for ansible-core 2.17 and newer", python.Name, python.Version).
			Got("version %s at %s", python.Version, python.Path).
			Want("3.7 or newer, or ansible-core 2.15.13 to 2.16 on the control node").
			WithRemedy(checks.Fixf("On the control node, use ansible-core 2.16. Run the following command in Ansible's " +
				"virtual environment.").
				Run("pip install 'ansible-core>=2.15.13,<2.17'"))

	case isRHEL(result.Node.OS) && majorVersion(result.Node.OS) == "8":
		return pass.WithEvidence("note", "ansible-core 2.17 to 2.20 cannot install packages on RHEL 8, even with this Python")
	}
	return pass
}

// isBeforePython37 reports whether version is Python 3.0 to 3.6.
// The modules of ansible-core 2.17 need Python 3.7 on the nodes where they run.
func isBeforePython37(version string) bool {
	rest, isPython3 := strings.CutPrefix(version, "3.")
	minorText, _, _ := strings.Cut(rest, ".")
	minor, err := strconv.Atoi(minorText)
	return isPython3 && err == nil && minor < 7
}
