package system

import (
	"context"
	"errors"
	"io/fs"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/shell"
	"carbonio-check/internal/judge/pernode"
	"carbonio-check/internal/remedy/fixtext"
	"carbonio-check/internal/remedy/managed"
	"carbonio-check/internal/remedy/safecmd"
	"carbonio-check/platform"
)

var selinuxCheck = &checks.Check{
	ID:       "system.selinux",
	Title:    "SELinux is permissive or disabled",
	Headline: checks.Headline{Problem: "SELinux is set to enforcing", Repair: "SELinux is no longer enforcing"},
	Why:      "Carbonio has no SELinux policy, so enforcing mode blocks its services from using their sockets and files.",
	Manual:   "getenforce; grep ^SELINUX= /etc/selinux/config",
	Remedy: checks.Fixf("If your security policy allows it, switch SELinux to permissive mode permanently. In this " +
		"mode, SELinux does not restrict any program on this node.").
		Do(managed.Edit(safecmd.Chain(setPermissiveCommand, shell.Commandf("setenforce 0")), selinuxConfigPath)),
	Sources: []platform.Source{platform.SourceManualRequirements.WithDetail("RHEL 8 and 9")},
	Probes:  []checks.AnyProbe{selinuxProbe},
}

const selinuxConfigPath = "/etc/selinux/config"

var setPermissiveCommand = fixtext.AsEdits(
	safecmd.Edit(selinuxConfigPath, "sed -i --follow-symlinks 's/^SELINUX=.*/SELINUX=permissive/' %s", selinuxConfigPath),
	fixtext.Setting(selinuxConfigPath, "SELINUX", "SELINUX=permissive"))

var selinuxProbe = checks.NewLocalProbe("selinux", observeSELinux)

// selinuxData holds SELinux modes in lower case: "enforcing", "permissive" or "disabled".
type selinuxData struct {
	// Config is the mode that /etc/selinux/config sets for the next boot.
	Config string `json:"config,omitempty"`
	// Current is the SELinux mode of the running kernel.
	Current string `json:"now,omitempty"`
	// BootParameter is a kernel parameter such as selinux=0 or enforcing=0, which overrides the configuration file.
	BootParameter string `json:"kernel,omitempty"`
}

func observeSELinux(ctx context.Context, host checks.Host) (selinuxData, error) {
	config, err := host.ReadFile(selinuxConfigPath)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return selinuxData{}, err
	}

	mode, err := host.Run(ctx, "getenforce")
	if errors.Is(err, fs.ErrNotExist) {
		mode, err = readKernelSELinuxMode(host)
	}
	data := selinuxData{
		Config:  strings.ToLower(parseShellAssignments(config)["SELINUX"]),
		Current: strings.ToLower(strings.TrimSpace(mode)),
	}

	// If the kernel command line cannot be read, the configuration file alone decides.
	cmdline, _ := host.ReadFile("/proc/cmdline")
	for parameter := range strings.FieldsSeq(cmdline) {
		if strings.HasPrefix(parameter, "selinux=") || strings.HasPrefix(parameter, "enforcing=") {
			data.BootParameter = parameter
		}
	}
	return data, err
}

// readKernelSELinuxMode returns the mode from selinuxfs. A kernel without that file system has SELinux disabled.
func readKernelSELinuxMode(host checks.Host) (string, error) {
	enforce, err := host.ReadFile("/sys/fs/selinux/enforce")
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return "disabled", nil
	case err != nil:
		return "", err
	case strings.TrimSpace(enforce) == "0":
		return "permissive", nil
	}
	return "enforcing", nil
}

// judgeSELinux returns a failure if SELinux is enforcing now, and a warning if it will be after the next boot.
func judgeSELinux(result pernode.Result[selinuxData]) checks.Finding {
	data := result.Data
	isOverriddenAtBoot := data.BootParameter == "selinux=0" || data.BootParameter == "enforcing=0"

	switch {
	case data.Current == "enforcing":
		return selinuxCheck.Fail(result, result.Vantage, "SELinux is in enforcing mode, which Carbonio does not support").
			Got("Enforcing").
			Want("permissive or disabled")

	case data.Config == "enforcing" && !isOverriddenAtBoot:
		return selinuxCheck.Warn(result, result.Vantage, "SELinux will be enforcing after the next reboot").
			Got("SELINUX=enforcing in /etc/selinux/config").
			Want("SELINUX=permissive or disabled").
			WithRemedy(checks.Fixf("If your security policy allows it, configure SELinux to stay in permissive mode " +
				"after a reboot. In this mode, SELinux does not restrict any program on this node.").
				Do(managed.Edit(setPermissiveCommand, selinuxConfigPath)))

	case data.Current == "" && result.Proof().IsComplete():
		return selinuxCheck.Unknown(result, result.Vantage, "getenforce did not report the SELinux mode")
	}
	return selinuxCheck.Pass(result, result.Vantage, "SELinux is %s", data.Current)
}
