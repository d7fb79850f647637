package storage

import (
	"cmp"
	"path"
	"slices"
	"strings"

	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform/text"
)

// A mountEntry configures a mount. It comes from a line of fstab(5), a mount unit or an autofs map.
type mountEntry struct {
	// Spec names the file system to mount, such as "UUID=…", "/dev/sdb1" or "nas:/mail".
	Spec    string   `json:"spec"`
	Type    string   `json:"type"`
	Options []string `json:"options"`
	// Line is the entry's line number in /etc/fstab.
	Line int `json:"line,omitempty"`
	// WrittenPoint is the mount point as fstab spells it, such as "/opt/" or a link. It is empty for the canonical path.
	WrittenPoint string `json:"written,omitempty"`
	point        string
}

// fstabUnescaper decodes the escapes that getmntent(3) knows. systemd reads fstab with that function.
var fstabUnescaper = strings.NewReplacer(`\040`, " ", `\011`, "\t", `\012`, "\n", `\134`, `\`, `\\`, `\`)

// parseFstab returns the entries of fstab(5) that systemd-fstab-generator uses, without credentials.
// resolve canonicalizes a mount point.
func parseFstab(fstab string, resolve func(string) string) []mountEntry {
	entries := parseUnredactedFstab(fstab, resolve)
	for i, entry := range entries {
		entries[i] = entry.withoutCredentials()
	}
	return entries
}

// parseUnredactedFstab is like parseFstab, but keeps credentials, so its entries must not be stored in observations.
// Of two lines for one mount point, systemd takes the first, whereas "mount -a" takes the last.
func parseUnredactedFstab(fstab string, resolve func(string) string) []mountEntry {
	var entries []mountEntry
	isListed := map[string]bool{}
	lineNumber := 0

	for line := range strings.Lines(fstab) {
		lineNumber++

		fields := strings.FieldsFunc(strings.TrimRight(line, "\r\n"), func(r rune) bool { return r == ' ' || r == '\t' })
		if len(fields) < 2 || strings.HasPrefix(fields[0], "#") {
			continue
		}

		// The fields for the type and the options may be absent.
		fields = xslices.Map(append(fields, "", ""), fstabUnescaper.Replace)
		spec, writtenPoint, fsType, options := fields[0], fields[1], fields[2], fields[3]

		point := resolve(path.Clean(writtenPoint))
		if !path.IsAbs(writtenPoint) || isListed[point] || fsType == "swap" || fsType == "autofs" {
			continue
		}
		isListed[point] = true

		entry := mountEntry{Spec: spec, Type: fsType, Options: splitOptions(options), Line: lineNumber, point: point}
		if writtenPoint != point {
			entry.WrittenPoint = writtenPoint
		}
		entries = append(entries, entry)
	}
	return entries
}

func splitOptions(list string) []string {
	if list == "" {
		return nil
	}
	return xslices.Map(strings.Split(list, ","), text.TrimBlanks)
}

// hasSameSourceAndOptions reports whether two entries have the same source, type and options.
func (e mountEntry) hasSameSourceAndOptions(other mountEntry) bool {
	return e.Spec == other.Spec && e.Type == other.Type && slices.Equal(e.Options, other.Options)
}

// namesDevice reports whether the entry's source is a path in /dev or a tag such as UUID=.
func (e mountEntry) namesDevice() bool { return strings.HasPrefix(devicePathForSpec(e.Spec), "/dev/") }

// hasInvalidDevice reports whether the entry is for a disk but its source is neither a path nor a tag.
// It is also true for a source that begins with ";", which does not start a comment in fstab.
func (e mountEntry) hasInvalidDevice() bool {
	needsDisk := slices.Contains([]string{"ext2", "ext3", "ext4", "xfs", "btrfs"}, e.Type) && !e.isBind()

	// systemd runs mount in the root directory, so dev/sdb1 is a valid path too.
	source := devicePathForSpec(e.Spec)
	isPath := path.IsAbs(source) || strings.HasPrefix(source, "dev/")

	return strings.HasPrefix(source, ";") || needsDisk && !isPath
}

// hasOption reports whether the entry has the named option, with or without a value.
func (e mountEntry) hasOption(name string) bool {
	return slices.ContainsFunc(e.Options, func(option string) bool {
		return option == name || strings.HasPrefix(option, name+"=")
	})
}

// isNoAuto reports whether the entry has the option noauto, and no later option auto cancels it.
func (e mountEntry) isNoAuto() bool {
	for _, option := range slices.Backward(e.Options) {
		if option == "noauto" || option == "auto" {
			return option == "noauto"
		}
	}
	return false
}

// isBind reports whether the entry configures a bind mount of a directory.
func (e mountEntry) isBind() bool {
	return (e.hasOption("bind") || e.hasOption("rbind")) && !e.namesDevice()
}

// isAutomount reports whether systemd mounts the entry on the first access.
func (e mountEntry) isAutomount() bool {
	return e.hasOption("x-systemd.automount") || slices.Contains(e.Options, "comment=systemd.automount")
}

// unitsThatStartMount returns the systemd units whose start causes this fstab entry to be mounted.
func (e mountEntry) unitsThatStartMount() []string {
	var units []string
	for _, option := range e.Options {
		for _, prefix := range []string{"x-systemd.wanted-by=", "x-systemd.required-by="} {
			if unit, ok := strings.CutPrefix(option, prefix); ok {
				units = append(units, unit)
			}
		}
	}

	if len(units) == 0 && !e.isNoAuto() {
		return []string{"local-fs.target"}
	}
	return units
}

// restrictiveOptions returns which of the restrictions "ro", "noexec" and "nosuid" the entry's mount options put in
// effect. The options "user" and "users" imply noexec and nosuid, and "group" and "owner" imply nosuid. A later option
// overrides an earlier one (mount(8)).
func (e mountEntry) restrictiveOptions() []string {
	inEffect := map[string]bool{}
	for _, option := range e.Options {
		switch option {
		case "ro", "rw":
			inEffect["ro"] = option == "ro"
		case "exec", "noexec":
			inEffect["noexec"] = option == "noexec"
		case "suid", "nosuid":
			inEffect["nosuid"] = option == "nosuid"
		case "user", "users":
			inEffect["noexec"] = true
			inEffect["nosuid"] = true
		case "group", "owner":
			inEffect["nosuid"] = true
		}
	}

	return slices.DeleteFunc([]string{"ro", "noexec", "nosuid"}, func(option string) bool { return !inEffect[option] })
}

// acceptsFilesystemType reports whether the entry can mount a file system of the given type.
// mount(8) accepts a list of types, a list of excluded types that begins with "no", and types that match anything.
func (e mountEntry) acceptsFilesystemType(fsType string) bool {
	wildcardTypes := []string{"", "auto", "none", "fuse"}
	if slices.Contains(wildcardTypes, e.Type) || e.isBind() || strings.HasPrefix(e.Type, "no") {
		return true
	}

	return slices.ContainsFunc(strings.Split(e.Type, ","), func(listed string) bool {
		return canonicalFilesystemType(listed) == canonicalFilesystemType(fsType)
	})
}

// canonicalFilesystemType returns one name for the types that the kernel and the mount helpers name differently.
func canonicalFilesystemType(fsType string) string {
	aliases := map[string]string{"nfs4": "nfs", "smb3": "cifs", "smbfs": "cifs", "ntfs-3g": "fuseblk", "ntfs": "fuseblk"}
	fsType = strings.TrimPrefix(fsType, "fuse.")
	return cmp.Or(aliases[fsType], fsType)
}

// mismatchedSubvolumeOption returns the option that selects a btrfs subvolume other than the mounted one, or "".
func (e mountEntry) mismatchedSubvolumeOption(mount activeMount) string {
	if mount.Type != "btrfs" {
		return ""
	}

	for _, option := range e.Options {
		name, selectsByName := strings.CutPrefix(option, "subvol=")
		isOtherName := selectsByName && path.Join("/", name) != mount.Root
		isOtherID := strings.HasPrefix(option, "subvolid=") && !slices.Contains(mount.Options, option)
		if isOtherName || isOtherID {
			return option
		}
	}
	return ""
}
