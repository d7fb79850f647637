package packages

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/x/xslices"
)

// dnfManager is the [Manager] of RHEL and its rebuilds. It reads dnf's files and runs rpm, but never dnf.
type dnfManager struct{ host checks.Host }

func (m dnfManager) Repositories(context.Context) ([]Repository, error) {
	_, enabled, err := readDNFConfig(m.host)
	return xslices.Map(enabled, dnfSection.repository), err
}

// installOnlyCapabilities is the default of dnf's option installonlypkgs, apart from the kernel's own names.
// Packages that provide one of these are meant to be installed in several versions.
var installOnlyCapabilities = []string{
	"installonlypkg(kernel)", "installonlypkg(kernel-module)", "installonlypkg(vm)", "multiversion(kernel)",
}

// Incomplete returns the packages that are installed in two versions, as "dnf check --duplicates" does.
// rpm installs all new versions of a transaction before it removes the old ones, so an interruption leaves both.
func (m dnfManager) Incomplete(ctx context.Context) ([]Package, error) {
	installed, err := List(ctx, m.host)
	if err != nil {
		return nil, err
	}

	// The kernel is left out by name, because it provides tens of thousands of symbols. rpm lists its trusted keys as
	// versions of gpg-pubkey.
	var candidates []string
	for i, p := range installed[1:] {
		hasTwoVersions := p.Name == installed[i].Name && p.Version != installed[i].Version
		if hasTwoVersions && !strings.HasPrefix(p.Name, "kernel") && p.Name != "gpg-pubkey" {
			candidates = append(candidates, p.Name)
		}
	}
	if len(candidates) == 0 {
		return nil, nil
	}

	config, err := readDNFFile(m.host, dnfConfPath)
	if err != nil {
		return nil, err
	}
	installOnly := slices.Concat(installOnlyCapabilities, mainSection(config).list("installonlypkgs"))

	const format = `%{NAME} %{VERSION}-%{RELEASE} %{ARCH}[ %{PROVIDENAME}]\n`
	output, err := m.host.Run(ctx, "rpm", append([]string{"-qa", "--qf", format}, slices.Compact(candidates)...)...)
	return parseDuplicates(output, installOnly), err
}

// parseDuplicates returns the packages that appear twice for one architecture in lines of the form
// "NAME VERSION ARCHITECTURE CAPABILITY…", unless they have a capability in installOnly.
func parseDuplicates(output string, installOnly []string) []Package {
	isInstallOnly := func(capability string) bool { return slices.Contains(installOnly, capability) }

	var duplicates []Package
	versionByPackage := map[string]string{}
	for _, line := range slices.Sorted(strings.Lines(output)) {
		fields := strings.Fields(line)
		if len(fields) < 2 || slices.ContainsFunc(fields, isInstallOnly) {
			continue
		}

		name, version := fields[0], fields[1]
		nameAndArch := name + "." + strings.Join(fields[2:min(len(fields), 3)], "")
		if other, isDuplicate := versionByPackage[nameAndArch]; isDuplicate {
			duplicates = append(duplicates, Package{Name: name, Version: other + ", " + version, State: StateDuplicate})
		}
		versionByPackage[nameAndArch] = version
	}
	return slices.CompactFunc(duplicates, func(a, b Package) bool { return a.Name == b.Name })
}

// rebootPackages are those for whose updates "dnf needs-restarting -r" advises a reboot (NEED_REBOOT in
// needs_restarting.py of dnf-plugins-core 4.3).
var rebootPackages = []string{
	"kernel", "kernel-rt", "glibc", "linux-firmware", "systemd", "dbus", "dbus-broker", "dbus-daemon",
}

// NeedsReboot reports whether one of the rebootPackages was installed after the boot.
func (m dnfManager) NeedsReboot(ctx context.Context) (bool, error) {
	output, err := m.host.Run(ctx, "rpm", append([]string{"-qa", "--qf", `%{NAME} %{INSTALLTIME}\n`}, rebootPackages...)...)
	if err != nil {
		return false, err
	}

	var lastUpdate int64
	for line := range strings.Lines(output) {
		name, value, _ := strings.Cut(strings.TrimSpace(line), " ")
		if !slices.Contains(rebootPackages, name) {
			continue
		}

		installTime, err := strconv.ParseInt(value, 10, 64)
		if err != nil {
			return false, fmt.Errorf("rpm reports no installation time for %s", name)
		}
		lastUpdate = max(lastUpdate, installTime)
	}

	bootTime, err := readBootTime(m.host)
	return err == nil && lastUpdate > bootTime, err
}

// readBootTime returns the Unix time at which process 1 started; see proc(5).
// In a container that is later than the boot of the kernel.
func readBootTime(host checks.Host) (int64, error) {
	const (
		ticksPerSecond = 100
		// startTimeIndex is the index of the field starttime among those that follow the name of the process.
		startTimeIndex = 19
	)

	stat, err := host.ReadFile("proc/stat")
	if err != nil {
		return 0, err
	}
	var kernelBootTime int64
	_, afterKey, _ := strings.Cut(stat, "\nbtime ")
	if _, err := fmt.Sscan(afterKey, &kernelBootTime); err != nil {
		return 0, errors.New("/proc/stat does not contain the boot time")
	}

	// /proc may hide the processes of other users. The kernel's time must then do.
	var ticks int64
	initStat, _ := host.ReadFile("proc/1/stat")
	if fields := strings.Fields(initStat[strings.LastIndex(initStat, ")")+1:]); len(fields) > startTimeIndex {
		ticks, _ = strconv.ParseInt(fields[startTimeIndex], 10, 64)
	}
	return kernelBootTime + ticks/ticksPerSecond, nil
}
