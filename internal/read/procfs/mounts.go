package procfs

// This file parses the kernel's mount tables, whose format is proc_pid_mountinfo(5).

import (
	"strconv"
	"strings"

	"carbonio-check/internal/x/lazyregexp"
)

const (
	// OwnMountTable is the path of this process's mount table.
	OwnMountTable = "/proc/self/mountinfo"
	// InitMountTable is the path of the first process's mount table, from which services inherit theirs.
	InitMountTable = "/proc/1/mountinfo"
)

// A Mount is a line of a mount table:
//
//	137 69 8:17 / /opt rw,noatime shared:7 - ext4 /dev/sdb1 rw,errors=remount-ro
//
// The source and the options may contain passwords.
type Mount struct {
	ID string
	// Device is the device number, such as "8:17". All mounts of one file system have the same number.
	Device string
	// Root is the directory within the file system that is mounted. A bind mount may have a root other than "/".
	Root   string
	Point  string
	Type   string
	Source string
	// Options are the mount's own options. FilesystemOptions apply to all mounts of the file system.
	Options           []string
	FilesystemOptions []string
}

// ParseMounts returns the mounts of a table, in its order. It omits malformed lines.
func ParseMounts(table string) []Mount {
	var mounts []Mount
	for line := range strings.Lines(table) {
		// The separator " - " cannot occur in a name, because the kernel writes a space in a name as \040.
		// Each space separates two fields, because the source may be empty.
		left, right, _ := strings.Cut(strings.TrimSuffix(line, "\n"), " - ")
		mountFields, filesystemFields := strings.Fields(left), strings.Split(right, " ")
		if len(mountFields) < 6 || len(filesystemFields) < 2 {
			continue
		}

		mount := Mount{
			ID:      mountFields[0],
			Device:  mountFields[2],
			Root:    unescapeOctal(mountFields[3]),
			Point:   unescapeOctal(mountFields[4]),
			Type:    filesystemFields[0],
			Source:  unescapeOctal(filesystemFields[1]),
			Options: strings.Split(mountFields[5], ","),
		}
		if len(filesystemFields) > 2 {
			mount.FilesystemOptions = strings.Split(filesystemFields[2], ",")
		}
		mounts = append(mounts, mount)
	}
	return mounts
}

var octalEscapePattern = lazyregexp.New(`\\[0-3][0-7]{2}`)

// unescapeOctal returns s with escapes such as \040, which stands for a space, replaced by their bytes.
func unescapeOctal(s string) string {
	if !strings.Contains(s, `\`) {
		return s
	}

	return octalEscapePattern.ReplaceAllStringFunc(s, func(escape string) string {
		// Parsing cannot fail, because the pattern matches only octal numbers that fit in a byte.
		value, _ := strconv.ParseUint(escape[1:], 8, 8)
		return string([]byte{byte(value)})
	})
}
