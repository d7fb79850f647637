package storage

import (
	"path"
	"regexp"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/platform/text"
)

const fstabFile = "/etc/fstab"

// fstabFlaws are the invisible characters that change what a line says, by the mount point
// that a person reads in it.
func fstabFlaws(file string) map[string]text.Flaw {
	out := map[string]text.Flaw{}
	entries := func(lines string) []entry { return parseFstab(lines, path.Clean) }
	note := func(flaw text.Flaw, lines string) {
		for _, e := range entries(text.Clean(text.Newlines(text.Decode(lines)))) {
			out[e.point] = flaw
		}
	}
	if flaw, _ := text.Encoding(file); flaw.Encoding != "" {
		note(flaw, file)
		return out
	}
	n := 0
	for line := range strings.Lines(file) {
		n++
		if flaw, found := text.Misread(line, func(line string) any { return entries(line) }); found && unmeant(flaw, line) {
			flaw.Line = n
			note(flaw, line)
		}
	}
	return out
}

// spoiltDevice is a first field that names a device, up to its first character that is not ASCII.
var spoiltDevice = regexp.MustCompile(`^\s*(\w*UUID=|/dev/)[[:graph:]]*[^[:ascii:]]`)

// unmeant says whether nobody means the flaw of a line. A label, a path or a password may well
// have a typographic dash, or a letter of Latin-1.
func unmeant(flaw text.Flaw, line string) bool {
	if flaw.Encoding != "" {
		return flaw.Line > 0 && len(text.Fields(text.Clean(line))) != len(text.Fields(line))
	}
	device := spoiltDevice.FindString(line)
	return text.IsInvisible(flaw.Char) || device != "" && !strings.Contains(device, "label/")
}

// noDevice says whether the entry is for a disk, and names neither a path nor a tag.
func (e entry) noDevice() bool {
	onDisk := slices.Contains([]string{"ext2", "ext3", "ext4", "xfs", "btrfs"}, e.Type) && !e.bind()
	spec := node(e.Spec) // systemd mounts from /, where dev/sdb1 is a path too
	return strings.HasPrefix(spec, ";") || onDisk && !path.IsAbs(spec) && !strings.HasPrefix(spec, "dev/")
}

func (p place) judgeFlaw(v volume) checks.Finding {
	flaw := v.Boot.Flaw
	return v.check().Fail(p, v.Mount.Point, "%s", flaw.Misleads(fstabFile, "the next boot")).
		WithRemedy(checks.RunHere(flaw.MendAt(fstabFile, v.Mount.Point) + reload).Automatable("cat " + fstabFile))
}

func (p place) judgeNoDevice(v volume) checks.Finding {
	at, spec := v.Mount.Point, v.Boot.entry().Spec
	f := v.check().Fail(p, at, "%s mounts %s from %s, which is not a device: the next boot cannot mount it", v.Boot.from(), at, spec)
	if strings.HasPrefix(spec, ";") {
		f = f.WithEvidence("note", "only # begins a comment there")
	}
	return f.Got("%s", spec).Want("%s", v.spec()).WithRemedy(v.rename())
}
