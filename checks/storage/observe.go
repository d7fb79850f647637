package storage

import (
	"cmp"
	"context"
	"errors"
	"io/fs"
	"path"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/platform/text"
)

// layout is what is mounted at and around /opt, now and after a reboot.
type layout struct {
	Root    mount  `json:"root"`
	OptPath string `json:"opt_path"` // another than /opt when that is a symbolic link
	Opt     mount  `json:"opt"`      // what holds it
	Zextras mount  `json:"zextras"`  // what holds /opt/zextras
	Boot    boot   `json:"boot"`
	// Below are the disks that are mounted below /opt, and on or below /var.
	Below []volume `json:"below,omitempty"`
	// Missing are the mounts that the next boot makes there, and that are not there now.
	Missing     []missing         `json:"missing,omitempty"`
	FstabUnseen checks.ProbeError `json:"fstab_unseen,omitzero"` // others may be missing
	// Container: its host mounts the file systems that it does not mount itself.
	Container bool `json:"container,omitempty"`
}

// A volume is a disk, where it is mounted and what mounts it again.
type volume struct {
	Mount mount `json:"mount"`
	Boot  boot  `json:"boot"`
}

// A missing mount is a point, what holds it instead, and what the next boot mounts there.
type missing struct {
	Point  string `json:"point"`
	Holder mount  `json:"holder"`
	Boot   boot   `json:"boot"`
}

// boot is what the next boot mounts at a point: what a unit file says; without one,
// a line of fstab; without that, a map of autofs.
type boot struct {
	Fstab       *entry            `json:"fstab,omitempty"`
	FstabUnseen checks.ProbeError `json:"fstab_unseen,omitzero"`
	NoDisk      bool              `json:"no_disk,omitempty"` // it names a disk that does not exist
	Unit        string            `json:"unit,omitempty"`    // the file of a systemd mount unit
	Map         string            `json:"map,omitempty"`     // of autofs
	Mount       *entry            `json:"mount,omitempty"`   // what the unit or the map mounts
	Fault       unitFault         `json:"fault,omitempty"`   // why systemd does not start the unit
	Enabled     bool              `json:"enabled,omitempty"` // at boot
	Automount   bool              `json:"automount,omitempty"`
	UUID        string            `json:"uuid,omitempty"`      // of what is mounted now
	Directory   string            `json:"directory,omitempty"` // where else that is mounted, for a bind mount
	// Device and Mounted are what is mounted then, and now, each without the
	// links by which it may be called; empty: not known.
	Device  string `json:"device,omitempty"`
	Mounted string `json:"mounted,omitempty"`
	// Flaw spoils its line of fstab.
	Flaw text.Flaw `json:"flaw,omitzero"`
}

type unitFault string

const (
	masked    unitFault = "masked"
	elsewhere unitFault = "where" // Where= does not fit its name
	withoutIt unitFault = "what"  // no What=
)

// entry is what is mounted; nil when nothing is, or it is not known what.
func (b boot) entry() *entry {
	if b.Unit != "" || b.Map != "" {
		return b.Mount
	}
	return b.Fstab
}

func observeLayout(_ context.Context, host checks.Host, _ checks.Target[checks.NoParams]) (layout, error) {
	mounts, err := readMounts(host)
	if err != nil {
		return layout{}, err
	}
	l := layout{OptPath: follow(host, optDir), Container: inContainer(host)}
	l.Root, _ = holder(mounts, "/") // which holds every path
	l.Opt, _ = holder(mounts, l.OptPath)
	l.Zextras, _ = holder(mounts, follow(host, path.Join(l.OptPath, path.Base(zextrasDir))))
	p := readPlan(host, mounts)
	l.Boot = p.boot(l.Opt, optDir)
	for _, m := range mounts {
		top, _ := holder(mounts, m.Point)
		known := slices.ContainsFunc(l.Below, func(v volume) bool { return v.Mount.Point == m.Point })
		if forData(m.Point) && m.disk() && top.disk() && !known && len(l.Below) < maxFilesystems {
			l.Below = append(l.Below, volume{top, p.boot(top, m.Point)})
		}
	}
	l.Missing, l.FstabUnseen = p.missing(), p.unseen
	return l, nil
}

// forData says whether what is mounted at a point may hold data of Carbonio.
func forData(point string) bool {
	return strings.HasPrefix(point, optDir+"/") || within(point, "/var")
}

func inContainer(host checks.Host) bool {
	return slices.ContainsFunc([]string{"run/systemd/container", ".dockerenv", "run/.containerenv"}, func(mark string) bool {
		there, _ := host.Exists(mark)
		return there
	})
}

// A plan is what the files of a machine say about its next boot.
type plan struct {
	host   checks.Host
	mounts []mount
	units  tree
	fstab  []entry
	flaws  map[string]text.Flaw // of fstab, by mount point
	unseen checks.ProbeError    // why fstab is not known
	start  start
}

func readPlan(host checks.Host, mounts []mount) plan {
	units := readTree(host)
	p := plan{host: host, mounts: mounts, units: units, start: units.nextStart()}
	text, err := host.ReadFile("etc/fstab")
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		p.unseen = checks.ClassifyError(err)
	}
	if cmdline, _ := host.ReadFile("proc/cmdline"); slices.ContainsFunc(strings.Fields(cmdline), func(w string) bool { return w == "fstab=no" || w == "fstab=0" }) {
		return p // systemd-fstab-generator(8)
	}
	// In a container, where /sys is read-only, it passes over devices. Elsewhere only we see
	// it so, as a service with ProtectKernelTunables.
	sys, _ := holder(mounts, "/sys")
	passes := inContainer(host) && sys.Point == "/sys" && slices.Contains(sys.Options, "ro")
	p.flaws = fstabFlaws(text)
	for _, e := range parseFstab(text, func(at string) string { return follow(host, at) }) {
		if !passes || !strings.HasPrefix(node(e.Spec), "/dev/") {
			p.fstab = append(p.fstab, e)
		}
	}
	// What is mounted below another mount, or from it, brings that with it.
	for _, e := range p.fstab {
		if e.automount() {
			p.start.paths = append(p.start.paths, path.Dir(e.point))
		} else if slices.ContainsFunc(e.targets(), func(t string) bool { return p.start.units[t] }) {
			p.start.paths = append(p.start.paths, e.point)
		}
	}
	return p
}

// boot finds what the next boot mounts at a point, and compares it with what is mounted
// now.
func (p plan) boot(now mount, point string) boot {
	b := boot{FstabUnseen: p.unseen, UUID: uuid(p.host, now.Source), Directory: p.directory(now)}
	if i := slices.IndexFunc(p.fstab, func(e entry) bool { return e.point == point }); i >= 0 {
		b.Fstab = &p.fstab[i]
	}
	p.unit(&b, point)
	p.started(&b, point)
	if b.Fstab == nil && b.Unit == "" {
		if b.Mount, b.Map = autofsEntry(p.host, point); b.Map != "" {
			b.Enabled, b.Automount = p.start.units["autofs.service"], true
		}
	}
	if flaw := p.flaws[point]; b.from() == fstabFile && (b.Fstab == nil || b.Fstab.Line == flaw.Line) {
		b.Flaw = flaw
	}
	if e := b.entry(); e != nil {
		b.Device, b.Mounted, b.NoDisk = p.compare(*e, now)
	}
	return b
}

// missing finds what is to be mounted for data, and is not. An automount that waits for
// its first access is a mount.
func (p plan) missing() []missing {
	var points []string
	reached := p.start.reached()
	for _, e := range p.fstab {
		if e.automount() || len(e.targets()) > 0 || reached[e.point] { // a look at each of thousands takes seconds
			points = append(points, e.point)
		}
	}
	for name := range p.start.units {
		if path.Ext(name) != ".mount" {
			continue
		}
		// Those of packages may have conditions, as systemd's var-lib-machines.mount.
		if file, _, _ := p.units.file(name, ownUnits); file != "" {
			points = append(points, unitPoint(name))
		}
	}
	slices.Sort(points)
	var out []missing
	for _, at := range slices.Compact(points) {
		holds, _ := holder(p.mounts, at)
		if !forData(at) || holds.Point == at || holds.Type == "autofs" || len(out) == maxFilesystems {
			continue
		}
		b := p.boot(holds, at)
		e := b.entry()
		unseen := e == nil && b.Unit == "" && b.FstabUnseen != checks.ProbeError{}
		if unseen || e != nil && b.starts() && !(mount{Type: e.Type}).fixed() {
			out = append(out, missing{at, holds, b})
		}
	}
	return out
}

// unit finds the mount unit of a point where that is stronger than fstab, and what
// drop-ins make of either.
func (p plan) unit(b *boot, point string) {
	name, dirs := unitName(point, ".mount"), unitDirs
	u := unit{}
	if b.Fstab != nil {
		dirs = ownUnits
		u = unit{"Mount.What": {b.Fstab.Spec}, "Mount.Type": {b.Fstab.Type}, "Mount.Options": {strings.Join(b.Fstab.Options, ",")}}
	}
	file, text, err := p.units.file(name, dirs)
	switch {
	case err != nil:
		b.FstabUnseen = checks.ClassifyError(err)
		return
	case file != "":
		b.Unit, u = file, unit{}
		u.read(text)
	case b.Fstab == nil:
		return
	}
	last := p.units.dropIns(name, u)
	e := entry{Spec: u.last("Mount.What"), Type: u.last("Mount.Type"), Options: splitOptions(u.last("Mount.Options"))}.needed()
	where := u.last("Mount.Where")
	switch {
	case file == "" && (last == "" || e.Spec == b.Fstab.Spec && e.Type == b.Fstab.Type && slices.Equal(e.Options, b.Fstab.Options)): // fstab's
	case file != "" && text == "":
		b.Fault = masked
	case where != "" && path.Clean(where) != point:
		b.Fault = elsewhere
	case e.Spec == "":
		b.Fault = withoutIt
	default:
		b.Unit, b.Mount = cmp.Or(file, last), &e
	}
}

// started says whether the next boot mounts what it knows of a point, or sets up
// its automount.
func (p plan) started(b *boot, point string) {
	name, dirs := unitName(point, ".automount"), unitDirs
	generated := b.Fstab != nil && b.Fstab.automount()
	if generated {
		dirs = ownUnits
	}
	file, text, _ := p.units.file(name, dirs) // one that may not be read, systemd does not read either
	b.Automount = generated && (file == "" || text != "") || text != "" && p.start.units[name]
	b.Enabled = (b.Fstab != nil || b.Unit != "") && p.start.mounts(point) ||
		b.Fstab != nil && !generated && slices.ContainsFunc(b.Fstab.targets(), func(t string) bool { return p.start.units[t] })
}

// compare names what an entry mounts, and what is mounted now, in the same way,
// and says whether the entry names a disk that udev does not know. Without udev (a
// container, an image) that is not known.
func (p plan) compare(e entry, now mount) (device, mounted string, noDisk bool) {
	spec := node(e.Spec)
	switch {
	case e.noDevice():
		return "", p.mounted(now), true
	case e.bind():
		spec = follow(p.host, spec)
		of, _ := holder(p.mounts, spec)
		return of.Device + " " + path.Join(of.Root, strings.TrimPrefix(spec, of.Point)), now.Device + " " + now.Root, false
	case strings.HasPrefix(spec, "/dev/"):
		udev, _ := p.host.Exists("dev/disk/by-uuid")
		there, err := p.host.Exists(spec)
		if !there && strings.HasPrefix(spec, "/dev/disk/") {
			return "", p.mounted(now), udev && err == nil
		}
		return p.device(spec), p.mounted(now), udev && err == nil && !there
	case strings.HasPrefix(now.Source, "/dev/loop"):
		file, _ := p.host.ReadFile(path.Join("sys/block", path.Base(now.Source), "loop/backing_file"))
		return spec, strings.TrimSpace(file), false
	case now.remote(), now.Type == "zfs":
		return strings.TrimRight(spec, "/"), strings.TrimRight(now.Source, "/"), false
	}
	return "", "", false
}

// directory is where else the directory of a mount is to be found.
func (p plan) directory(now mount) string {
	for _, m := range p.mounts {
		if m.Device == now.Device && m.Point != now.Point && within(now.Root, m.Root) {
			return path.Join(m.Point, strings.TrimPrefix(now.Root, m.Root))
		}
	}
	return ""
}

// mounted is the device that is mounted, by its number where udev has that.
func (p plan) mounted(m mount) string {
	if there, _ := p.host.Exists(path.Join("dev/block", m.Device)); there {
		return p.device(path.Join("/dev/block", m.Device))
	}
	return p.device(m.Source)
}

// device is the one name of a device. A btrfs of several is called by its first.
func (p plan) device(name string) string {
	if real := follow(p.host, name); real != name {
		name = real
	} else if f := strings.Split(name, "/"); len(f) == 4 && f[1] == "dev" && f[2] != "mapper" && f[2] != "disk" && f[2] != "block" {
		name = "/dev/mapper/" + strings.ReplaceAll(f[2], "-", "--") + "-" + strings.ReplaceAll(f[3], "-", "--") // lvm(8)
	}
	members, _ := p.host.Glob(path.Join("sys/fs/btrfs/*/devices", globSafe(path.Base(name)))) // everybody may read it
	if len(members) > 0 {
		all, _ := fs.ReadDir(p.host.Files, path.Dir(members[0]))
		name = path.Join("/dev", all[0].Name())
	}
	return name
}

// uuid finds the UUID of a device: "/dev/mapper/vg-opt" is a link to "../dm-0",
// and so is the name of its UUID.
func uuid(host checks.Host, device string) string {
	const by = "/dev/disk/by-uuid"
	device = path.Base(follow(host, device))
	names, _ := fs.ReadDir(host.Files, by[1:]) // none without udev
	for _, n := range names {
		if path.Base(follow(host, path.Join(by, n.Name()))) == device {
			return n.Name()
		}
	}
	return ""
}
