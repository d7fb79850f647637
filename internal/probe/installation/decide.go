// Package installation decides the stage of a node's installation. [Observe] collects the signs, and [Signs.Stage] is the
// only rule that interprets them.
//
// Each step of an installation leaves its own trace:
//
//	the packages         carbonio-core creates the user zextras, the empty data directories and .install_history
//	carbonio-bootstrap   adds a line to .install_history for each step, from BEGIN to END; its first step stores the
//	                     server's name in localconfig.xml
//	service-discover     writes main.json and the cluster's credentials
//	pending-setups       creates the services' tokens, and moves each finished script to done/
//
// Removing the packages deletes none of them. The sources are core/PKGBUILD in zextras/carbonio-core and setup.pl in
// zextras/carbonio-core-utils.
//
// In doubt the stage is "running", because a bootstrap can destroy a server that has been in use.
package installation

import (
	"slices"
	"strings"

	"carbonio-check/checks/packages"
	"carbonio-check/internal/model/stage"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

// Signs are the traces of Carbonio on a node. Observations of 0.5.0 lack all fields from Packages on, so the zero
// value of each must not make a running node look unfinished.
type Signs struct {
	// HasPackages is set if any of Carbonio's packages is installed.
	HasPackages bool `json:"installed,omitempty"`
	// HasCore and HasAdvanced are set if carbonio-core and carbonio-advanced are among them.
	HasCore     bool `json:"core,omitempty"`
	HasAdvanced bool `json:"advanced,omitempty"`
	// Unfinished lists the Carbonio packages that are not fully installed.
	Unfinished []packages.Package `json:"unfinished,omitempty"`
	// LockHolders lists the processes that are installing packages.
	LockHolders []packages.LockHolder `json:"busy,omitempty"`
	// HasVersionFile is set if /opt/zextras/.version exists.
	HasVersionFile bool `json:"version,omitempty"`
	// BootstrapStep is the last step that carbonio-bootstrap completed. It is "END" after a complete run.
	BootstrapStep string `json:"stage,omitempty"`
	// HasServerName is set if localconfig.xml has the name that carbonio-bootstrap writes.
	HasServerName bool `json:"named,omitempty"`
	// Paths lists those of [DataDirs] and [SetupFiles] that exist. It is collected only without a server's packages.
	Paths []string `json:"paths,omitempty"`

	// Packages lists the names of Carbonio's packages, whether they are fully installed or not.
	Packages []string `json:"packages,omitempty"`
	// RemovedPackages lists those that were removed but not purged. It is collected only in the stage "remains".
	RemovedPackages []string `json:"removed_packages,omitempty"`
	// Processes lists Carbonio's running programs. It is collected with Paths.
	Processes []Process `json:"processes,omitempty"`
	// IsBootstrapping is set while carbonio-bootstrap runs.
	IsBootstrapping bool `json:"is_bootstrapping,omitempty"`
	// LacksLocalConfig is set if localconfig.xml certainly does not exist.
	LacksLocalConfig bool `json:"lacks_local_config,omitempty"`
	// LacksMesh is set if Consul has certainly never been set up here, and LacksSetups if scripts wait for
	// pending-setups, which has certainly never completed one.
	LacksMesh   bool `json:"lacks_mesh,omitempty"`
	LacksSetups bool `json:"lacks_setups,omitempty"`
	// MailDir is a directory that holds mail, and UsedPath is any other path which shows that the node has been in use.
	// They are sought only if the other signs do not show a running node.
	MailDir  string `json:"mail_dir,omitempty"`
	UsedPath string `json:"used_path,omitempty"`
	// IsIncomplete is set if a sign could not be read.
	IsIncomplete bool `json:"is_incomplete,omitempty"`
}

// A Process is a running program of Carbonio.
type Process struct {
	Name string `json:"name"`
	// Unit is its systemd unit, if that is Carbonio's.
	Unit string `json:"unit,omitempty"`
}

// A Step is what an unfinished installation needs next.
type Step int

// The steps, in their order.
const (
	NoStep Step = iota
	WaitForPackages
	FinishPackages
	InstallPackages
	ReinstallCore
	WaitForBootstrap
	RunBootstrap
	ResumeBootstrap
	SetUpMesh
	RunPendingSetups
)

// CorePackage is the package that every Carbonio server has.
const CorePackage = "carbonio-core"

// lastBootstrapStep is the step that carbonio-bootstrap records when it has finished.
const lastBootstrapStep = "END"

// MailComponents are the components whose services carbonio-bootstrap configures.
var MailComponents = []platform.Component{
	platform.ComponentDirectory, platform.ComponentMTA, platform.ComponentProxy, platform.ComponentMailstore,
}

// Stage returns the stage that the signs show.
func (s Signs) Stage() stage.Stage {
	switch {
	case !s.hasServerPackages() && s.hasRemains():
		return stage.Remains
	case !s.HasCore && len(s.Packages) == 0:
		return stage.Clean
	case s.NextStep() == NoStep:
		return stage.Running
	}
	return stage.Unfinished
}

// NextStep returns the first step of the installation that was not completed. It returns NoStep for a node that may have
// been in use, whatever that node lacks.
func (s Signs) NextStep() Step {
	switch {
	case s.MailDir != "", s.UsedPath != "", s.IsIncomplete:
		return NoStep
	case s.BootstrapStep == lastBootstrapStep:
		return s.StepAfterBootstrap()
	case s.isBootstrapped():
		return NoStep
	case len(s.LockHolders) > 0:
		return WaitForPackages
	case len(s.Unfinished) > 0:
		return FinishPackages
	case !s.HasCore:
		return InstallPackages
	case !s.HasVersionFile:
		return ReinstallCore
	case s.IsBootstrapping:
		return WaitForBootstrap
	case s.BootstrapStep == "":
		return RunBootstrap
	}
	return ResumeBootstrap
}

// isBootstrapped reports whether a node without a complete history needs no bootstrap. A node that was restored from a
// backup may have a name but no history. One without a mail component is working once it has joined the mesh.
func (s Signs) isBootstrapped() bool {
	return s.BootstrapStep == "" && s.HasServerName || !s.hasPackageOf(MailComponents...) && !s.LacksMesh
}

// StepAfterBootstrap returns the later step that the node lacks. Unlike a bootstrap, such a step cannot harm a node that has
// been in use. There is none for a node whose packages or name are damaged.
func (s Signs) StepAfterBootstrap() Step {
	isIntact := s.HasServerName && s.HasCore && len(s.Unfinished) == 0

	switch {
	case !isIntact || !slices.ContainsFunc(s.Packages, isMeshPackage):
		return NoStep
	case s.LacksMesh:
		return SetUpMesh
	case s.LacksSetups:
		return RunPendingSetups
	}
	return NoStep
}

// hasServerPackages reports whether the node has the packages of a server. Consul and the libraries are none, because they
// come first and often stay behind when the rest is removed.
func (s Signs) hasServerPackages() bool { return s.HasCore || s.hasPackageOf(MailComponents...) }

func (s Signs) hasPackageOf(components ...platform.Component) bool {
	return slices.ContainsFunc(components, func(component platform.Component) bool {
		info, _ := component.Info()
		return slices.Contains(s.Packages, info.Packages[0])
	})
}

// HasDirectoryServer reports whether the node has the package of the LDAP server.
func (s Signs) HasDirectoryServer() bool { return s.hasPackageOf(platform.ComponentDirectory) }

// MissingPackages returns the main packages of the node's mail components that are not installed.
func (s Signs) MissingPackages(node platform.Node) []string {
	var missing []string
	for _, component := range MailComponents {
		if info, _ := component.Info(); node.Has(component) && !s.hasPackageOf(component) {
			missing = append(missing, info.Packages[0])
		}
	}
	return missing
}

func isMeshPackage(name string) bool { return strings.HasPrefix(name, "service-discover") }

// hasRemains reports whether an earlier installation has left anything that a new one would use or collide with. Empty
// directories are harmless, and may be mount points that the administrator has prepared.
func (s Signs) hasRemains() bool {
	has := func(paths ...string) bool {
		return slices.ContainsFunc(paths, func(path string) bool { return slices.Contains(s.Paths, path) })
	}

	switch {
	case s.MailDir != "", s.UsedPath != "", s.HasServerName, has(HistoryPath):
		return true
	case !xslices.All(s.Packages, isMeshPackage):
		// Nothing shows that carbonio-core has been here, so the rest belongs to the packages that are installed.
		return false
	}
	return has(LocalConfigPath, meshCredentialsPath, meshConfigPath) || len(s.Packages) == 0 && len(s.Processes) > 0
}
