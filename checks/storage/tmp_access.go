package storage

import (
	"cmp"
	"context"
	"errors"
	"io/fs"
	"maps"
	"path"
	"slices"
	"strconv"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/shell"
	"carbonio-check/internal/model/cite"
	"carbonio-check/internal/read/symlinks"
	"carbonio-check/internal/remedy/managed"
	"carbonio-check/internal/remedy/permissions"
	"carbonio-check/platform"
)

var tmpAccessCheck = &checks.Check{
	ID:       "storage.tmp-access",
	Title:    "Ordinary users can create files in /tmp, now and after a reboot",
	Headline: checks.Headline{Problem: "/tmp has wrong permissions", Repair: "users can write to /tmp"},
	Why: "If ordinary users cannot write to /tmp, apt cannot verify repositories, so the installation stops at its first step. " +
		"Carbonio's services and Ansible also write there. At each boot, systemd-tmpfiles sets the mode of /tmp.",
	Manual: "stat -L -c %a /tmp\nfindmnt -T /tmp\nsystemd-tmpfiles --cat-config | grep ' /tmp '\ngrep /tmp /etc/fstab",
	Remedy: checks.Fixf("Restore the default permissions of /tmp.").
		Do(managed.Edit(permissions.SetMode(permissions.SystemFile(tmpDir), "1777").Command(), "/tmp")).Repeatable(),
	Sources: []platform.Source{
		cite.ManPage("file-hierarchy", 7),
		cite.ManPage("tmpfiles.d", 5),
		cite.ManPage("tmpfs", 5),
	},
	Phases: []checks.Phase{checks.Preinstall, checks.Upgrade},
	Probes: []checks.AnyProbe{tmpAccessProbe},
}

var tmpAccessProbe = checks.NewLocalProbe("tmp-access", observeTmpAccess)

type tmpAccessData struct {
	IsMissing bool `json:"missing,omitempty"`
	// Permissions are the current permission bits of /tmp, without the sticky bit.
	Permissions fs.FileMode `json:"permissions"`
	IsReadOnly  bool        `json:"read_only,omitempty"`
	// BootMode is the mode that the next boot gives /tmp. It is nil if the boot keeps the current mode.
	BootMode *configuredMode `json:"boot_mode,omitempty"`
	// ReadOnlyBy is the file that makes the next boot mount /tmp read-only, if there is one.
	ReadOnlyBy string `json:"read_only_by,omitempty"`
}

// A configuredMode is a set of permission bits, together with the file that configures them.
type configuredMode struct {
	Permissions fs.FileMode `json:"permissions"`
	File        string      `json:"file"`
}

func observeTmpAccess(_ context.Context, host checks.Host) (tmpAccessData, error) {
	mounts, err := readMounts(host)
	if err != nil {
		return tmpAccessData{}, err
	}

	info, err := fs.Stat(host.Files, tmpDir[1:])
	if errors.Is(err, fs.ErrNotExist) {
		return tmpAccessData{IsMissing: true}, nil
	}
	if err != nil {
		return tmpAccessData{}, err
	}

	dir := symlinks.Resolve(host, tmpDir)
	mount, _ := findMount(mounts, dir)
	data := tmpAccessData{Permissions: info.Mode().Perm(), IsReadOnly: slices.Contains(mount.Options, "ro")}

	boot := readBootConfig(host, mounts).predictMount(mount, dir)
	if entry := boot.effectiveEntry(); entry != nil && boot.isMountedAfterBoot() {
		if slices.Contains(entry.restrictiveOptions(), "ro") {
			data.ReadOnlyBy = boot.configFilePath()
		}
		for _, option := range entry.Options {
			if mode, isMode := strings.CutPrefix(option, "mode="); isMode {
				data.BootMode = parseConfiguredMode(mode, boot.configFilePath())
			}
		}
	}

	// systemd-tmpfiles runs after the mounts, so its mode wins.
	data.BootMode = cmp.Or(readTmpfilesMode(host), data.BootMode)
	return data, nil
}

// parseConfiguredMode returns nil unless mode is an octal number. In tmpfiles.d(5), the other forms ("-", ":1777" and
// "~1777") do not replace the mode of an existing directory.
func parseConfiguredMode(mode, file string) *configuredMode {
	bits, err := strconv.ParseUint(mode, 8, 12)
	if err != nil {
		return nil
	}
	return &configuredMode{Permissions: fs.FileMode(bits).Perm(), File: file}
}

// readTmpfilesMode returns the mode that systemd-tmpfiles gives /tmp at boot, or nil if it sets none.
// The first line that creates /tmp applies. Lines that adjust an existing directory are applied after it.
func readTmpfilesMode(host checks.Host) *configuredMode {
	var created, adjusted *configuredMode
	isCreated := false

	for _, file := range listTmpfilesConfigs(host) {
		// An error is ignored. A file that is masked by a link to /dev/null also ends here.
		content, _ := host.ReadFile(file)
		for line := range strings.Lines(content) {
			fields := append(strings.Fields(line), "-")
			if len(fields) < 3 || path.Clean(fields[1]) != tmpDir {
				continue
			}

			mode := parseConfiguredMode(fields[2], file)
			switch lineType := fields[0][:1]; {
			case strings.Contains("dDqQv", lineType) && !isCreated:
				created, isCreated = mode, true
			case strings.Contains("ezZ", lineType):
				adjusted = cmp.Or(adjusted, mode)
			}
		}
	}
	return cmp.Or(adjusted, created)
}

// listTmpfilesConfigs returns the files of tmpfiles.d(5) that the next boot reads, sorted by name. A file in /etc
// replaces a packaged file of the same name.
func listTmpfilesConfigs(host checks.Host) []string {
	filesByName := map[string]string{}
	for _, dir := range []string{"/usr/lib/tmpfiles.d", "/usr/local/lib/tmpfiles.d", "/etc/tmpfiles.d"} {
		files, _ := host.Glob(dir + "/*.conf")
		for _, file := range files {
			filesByName[path.Base(file)] = "/" + file
		}
	}

	var files []string
	for _, name := range slices.Sorted(maps.Keys(filesByName)) {
		files = append(files, filesByName[name])
	}
	return files
}

// letsOthersCreateFiles reports whether a directory with these permissions can be entered and written by any user.
func letsOthersCreateFiles(permissions fs.FileMode) bool { return permissions&0o003 == 0o003 }

func judgeTmpAccess(result checks.LocalResult[tmpAccessData]) checks.Finding {
	data, hasData := result.Data()
	if !hasData {
		return tmpAccessCheck.UnknownFromProbe(result, tmpDir)
	}

	formatMode := func(permissions fs.FileMode) string { return strconv.FormatUint(uint64(permissions), 8) }
	isBootModeWrong := data.BootMode != nil && !letsOthersCreateFiles(data.BootMode.Permissions)

	var fixBoot checks.Remedy
	if isBootModeWrong {
		fixBoot = checks.Fixf("In %s, set the mode of /tmp to 1777.", data.BootMode.File)
	}
	if data.ReadOnlyBy != "" {
		fixBoot = fixBoot.Then(checks.Fixf("In %s, remove the mount option \"ro\" from the entry for /tmp.", data.ReadOnlyBy))
	}

	switch {
	case data.IsMissing:
		return tmpAccessCheck.Fail(result, tmpDir, "/tmp does not exist").
			WithRemedy(checks.Fixf("Create /tmp with the default permissions.").
				Do(managed.Edit(shell.Commandf("install -d -m 1777 /tmp"), "/tmp")).Repeatable())

	case data.IsReadOnly:
		return tmpAccessCheck.Fail(result, tmpDir, "/tmp is on a read-only file system").
			WithRemedy(checks.Fixf("Check the kernel log for disk errors. If there are none, remount the file system read-write.").
				InspectHere(kernelErrorsCommand + "\nfindmnt -T /tmp").Then(fixBoot))

	case !letsOthersCreateFiles(data.Permissions):
		return tmpAccessCheck.Fail(result, tmpDir,
			"/tmp has mode %s instead of 1777, so ordinary users cannot create files there", formatMode(data.Permissions)).
			WithRemedy(tmpAccessCheck.Remedy.Then(fixBoot))

	case isBootModeWrong:
		return tmpAccessCheck.Fail(result, tmpDir, "%s will give /tmp mode %s instead of 1777 at the next boot",
			data.BootMode.File, formatMode(data.BootMode.Permissions)).
			WithRemedy(fixBoot)

	case data.ReadOnlyBy != "":
		return tmpAccessCheck.Fail(result, tmpDir, "%s will make /tmp read-only at the next boot", data.ReadOnlyBy).
			WithRemedy(fixBoot)
	}
	return tmpAccessCheck.Pass(result, tmpDir, "ordinary users can create files in /tmp")
}
