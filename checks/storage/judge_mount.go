package storage

import (
	"cmp"
	"fmt"
	"path"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/systemd"
	"carbonio-check/platform/text"
)

// judgeMount judges whether /opt is a mount of the right kind that comes back.
func (p place) judgeMount() checks.Finding {
	var f checks.Finding
	boot := p.judgeBoot(volume{p.Opt, p.Boot})
	switch m, onSystem := p.Opt, p.Opt.Device == p.Root.Device; {
	case m.Point != optDir:
		f = p.judgeWithoutMount(onSystem)
	case unfit[m.Type] != "":
		f = optMount.Fail(p, optDir, "/opt is on %s, which %s: it cannot hold Carbonio", m.Type, unfit[m.Type]).WithRemedy(checks.RunHere(p.another()))
	case m.inMemory():
		f = optMount.Fail(p, optDir, "/opt is in memory (%s): it is empty after a reboot", m.Type)
	case m.Type == "autofs":
		f = optMount.Warn(p, optDir, "/opt is an automount point with nothing mounted yet: could not check its file system").
			WithRemedy(checks.RunHere("ls /opt >/dev/null; findmnt /opt     # then check again").Repeatable())
	case boot.Status == checks.Fail:
		return boot
	case m.remote():
		f = optMount.Warn(p, optDir, "/opt is on %s (%s): indexes and databases need a local disk", m.Source, m.Type)
	case m.Type == "overlay":
		f = optMount.Warn(p, optDir, "/opt is an overlay: what is written ends up in another file system")
	case onSystem:
		f = optMount.Warn(p, optDir, "/opt is part of the system's own file system (%s): mail can fill the system", m.Source)
	default:
		return boot
	}
	return f.Got("%s", p.Opt).Want("a local file system mounted on /opt")
}

// unfit are the file systems on which Carbonio cannot be installed, and why: it
// sets owners, permissions and file capabilities, makes links, and has names that
// differ only in case.
var unfit = map[string]string{
	"vfat": "keeps no owners, permissions or links", "msdos": "keeps no owners, permissions or links",
	"exfat": "keeps no owners, permissions or links", "fuseblk": "keeps no owners or file capabilities",
	"ntfs": "keeps no owners or file capabilities", "ntfs3": "keeps no owners or file capabilities",
	"hfs": "does not distinguish upper and lower case", "hfsplus": "does not distinguish upper and lower case",
	"iso9660": "cannot be written", "udf": "keeps no file capabilities", "squashfs": "cannot be written", "erofs": "cannot be written",
}

// another makes a file system of the same disk that can hold Carbonio; empty, and the
// catalogue speaks, where the disk is not a plain word.
func (p place) another() string {
	dev, drop := p.Opt.Source, ""
	if !strings.HasPrefix(dev, "/dev/") || !checks.IsShellSafe(dev) || unfit[p.Opt.Type] == "" {
		return ""
	}
	if p.Boot.Fstab != nil {
		drop = volume{p.Opt, p.Boot}.edit("d") + "\n"
	}
	return fmt.Sprintf("if findmnt -t %s -S %s -M /opt && umount /opt && mkfs.ext4 %[2]s; then     # it deletes what is there: copy that first\n"+
		"%secho \"UUID=$(blkid -s UUID -o value %[2]s) /opt ext4 defaults 0 2\" >> /etc/fstab\n"+
		"systemctl daemon-reload && mount /opt; fi", p.Opt.Type, dev, drop)
}

func (p place) judgeWithoutMount(onSystem bool) checks.Finding {
	m := p.Opt
	switch {
	case p.OptPath != optDir && onSystem:
		return optMount.Fail(p, optDir, "/opt is a symbolic link to %s, on the system's own file system", p.OptPath)
	case p.OptPath != optDir:
		return optMount.Warn(p, optDir, "/opt is a symbolic link to %s, on the file system of %s: mount that on /opt itself", p.OptPath, m.Point)
	case p.Boot.Fault == masked && p.Boot.Fstab != nil:
		m.Point = optDir // where it is to be
		f := p.judgeFault(volume{m, p.Boot})
		return f.WithRemedy(f.Remedy.Then(checks.RunHere("mount /opt")))
	case p.Boot.Flaw != text.Flaw{}:
		m.Point = optDir
		return p.judgeFlaw(volume{m, p.Boot})
	case p.Boot.entry() != nil && p.Boot.starts() && !p.Boot.NoDisk:
		return optMount.Fail(p, optDir, "/opt is not mounted, but the next boot mounts it (%s): what is stored there now will be hidden", p.Boot.from()).
			WithRemedy(checks.RunHere("ls -A /opt     # move what is there out of the way\nmount /opt"))
	case onSystem && p.Zextras.Device != p.Root.Device:
		return optMount.Warn(p, optDir, "only /opt/zextras is a separate mount (%s): /opt is part of %s", p.Zextras.Source, m.Point)
	}
	return optMount.Fail(p, optDir, "/opt is not a separate mount: it is part of %s (%s)", m.Point, m.Source).WithRemedy(checks.RunHere(p.carve()))
}

// from is the file that says what the next boot mounts.
func (b boot) from() string { return cmp.Or(b.Unit, b.Map, "/etc/fstab") }

// check is the one that a volume is for.
func (v volume) check() *checks.Check {
	if v.Mount.Point == optDir {
		return optMount
	}
	return dataDisks
}

// starts says whether the next boot mounts it, then or on the first access.
func (b boot) starts() bool {
	return b.Enabled || b.Automount && b.Map == "" ||
		b.Unit == "" && b.Fstab != nil && !b.Fstab.automount() && slices.Contains(b.Fstab.targets(), "local-fs.target")
}

// judgeBoot judges whether a mount comes back after a reboot, and as it is now.
func (p place) judgeBoot(v volume) checks.Finding {
	at, b, e := v.Mount.Point, v.Boot, v.Boot.entry()
	switch {
	case b.Fault != "":
		return p.judgeFault(v)
	case p.Container && e == nil && b.Unit == "":
		return v.check().Skip(p, at, "in a container, the host decides whether %s is mounted again after a reboot", at)
	case b.Flaw != text.Flaw{}:
		return p.judgeFlaw(v)
	case e != nil && e.noDevice():
		return p.judgeNoDevice(v)
	case b.NoDisk:
		return v.check().Fail(p, at, "%s mounts %s from %s, which does not exist: the next boot will wait for it until it times out", b.from(), at, e.Spec).
			Got("%s", e.Spec).Want("%s", v.spec()).WithRemedy(v.rename())
	case (e != nil || b.Unit != "") && !b.starts():
		return p.judgeStart(v)
	case e != nil:
		return p.judgeSame(v)
	case b.Enabled:
		return v.check().Pass(p, at, "%s is a separate mount (%s), mounted at boot by %s", at, v.Mount.Source, b.Unit)
	case v.Mount.Type == "zfs":
		return v.check().Pass(p, at, "%s is a separate mount (%s), mounted at boot by ZFS", at, v.Mount.Source)
	case b.FstabUnseen != checks.ProbeError{}:
		return v.check().Unknown(p, at, "%s is a separate mount; could not check whether it is mounted at boot: %s", at, b.FstabUnseen)
	case v.bound() && b.Directory == "":
		return v.check().Fail(p, at, "%s is a bind mount now, but not after a reboot: it is not in /etc/fstab", at).
			Got("%s", v.Mount).Want("DIRECTORY %s none bind 0 0", at).
			WithRemedy(checks.RunHere("findmnt -o SOURCE "+at+"     # shows the DIRECTORY in brackets\nvi /etc/fstab     # add: DIRECTORY "+at+" none bind 0 0"), at)
	}
	return v.check().Fail(p, at, "%s is mounted now, but not after a reboot: it is not in /etc/fstab", at).
		Got("%s", v.Mount).Want("%s", v.fstabLine()).WithRemedy(v.listed())
}

// judgeMissing judges what is to be mounted, and is not.
func (p place) judgeMissing(m missing) checks.Finding {
	at, b, e := m.Point, m.Boot, m.Boot.entry()
	if e == nil {
		return dataDisks.Unknown(p, at, "nothing is mounted on %s; could not check whether something should be: %s", at, b.FstabUnseen)
	}
	f := dataDisks.Fail(p, at, "%s is not mounted, but the next boot mounts it (%s): what is stored there now will be hidden", at, b.from()).
		WithRemedy(checks.RunHere("ls -A "+at+"     # move what is there out of the way\nmount "+at), at)
	if b.NoDisk {
		f = dataDisks.Fail(p, at, "%s is not mounted: %s mounts it from %s, which does not exist", at, b.from(), e.Spec).
			WithRemedy(checks.RunHere("lsblk -f     # attach the disk, or correct its name in "+b.from()+"\nls -A "+at+"     # move what is there out of the way\nmount "+at), at, b.from())
	}
	return f.Got("%s", m.Holder).Want("%s on %s", e.Spec, at)
}

// judgeFault judges a unit file that systemd does not start. It is stronger than
// fstab all the same.
func (p place) judgeFault(v volume) checks.Finding {
	at, b, name := v.Mount.Point, v.Boot, unitName(v.Mount.Point, ".mount")
	switch b.Fault {
	case elsewhere:
		return v.check().Fail(p, at, "%s is for another directory than its name says: systemd does not mount %s", b.Unit, at).
			Want("Where=%s", at).WithRemedy(v.mend(v.dropIn("Where", at)))
	case withoutIt:
		return v.check().Fail(p, at, "%s does not say what to mount: systemd does not mount %s", b.Unit, at).
			Want("What=%s", v.spec()).WithRemedy(checks.RunHere(v.dropIn("What", v.spec())))
	}
	fix := checks.RunHere("systemctl unmask " + quoted(name))
	if b.Fstab == nil {
		fix = fix.Then(v.listed())
	}
	return v.check().Fail(p, at, "%s is masked: %s is not mounted at boot, whatever /etc/fstab says", name, at).
		Got("%s", b.Unit).Want("no such mask").WithRemedy(fix)
}

// judgeStart judges what nothing mounts at boot.
func (p place) judgeStart(v volume) checks.Finding {
	at, b, name := v.Mount.Point, v.Boot, unitName(v.Mount.Point, ".mount")
	enable := checks.RunHere(systemd.SystemctlIfExists("add-wants local-fs.target", quoted(name))).Automatable("ls /etc/systemd/system/local-fs.target.wants")
	switch {
	case b.Map != "":
		return v.check().Fail(p, at, "%s is mounted by autofs (%s), which is not started at boot", at, b.Map).
			WithRemedy(checks.RunHere(systemd.SystemctlIfExists("enable", "autofs")).Automatable("systemctl is-enabled autofs"))
	case b.Unit != "":
		return v.check().Fail(p, at, "%s is not enabled: %s is not mounted at boot", b.Unit, at).WithRemedy(enable)
	case b.Fstab.automount():
		name = unitName(at, ".automount")
		return v.check().Fail(p, at, "%s is masked: nothing mounts %s after a reboot", name, at).WithRemedy(checks.RunHere("systemctl unmask " + quoted(name)))
	case b.Fstab.last("noauto", "auto"):
		return v.check().Fail(p, at, "/etc/fstab has noauto for %s: it is not mounted at boot", at).
			Got("%s", strings.Join(b.Fstab.Options, ",")).Want("no noauto").WithRemedy(v.mend(v.replace(map[string]string{"noauto": "auto"})))
	}
	return v.check().Fail(p, at, "/etc/fstab starts %s with %s, which no boot reaches", at, strings.Join(b.Fstab.targets(), ", ")).
		Got("%s", strings.Join(b.Fstab.Options, ",")).WithRemedy(enable)
}

// judgeSame judges whether the next boot mounts what is mounted now.
func (p place) judgeSame(v volume) checks.Finding {
	at, m, b, e := v.Mount.Point, v.Mount, v.Boot, v.Boot.entry()
	switch {
	case m.Type == "autofs":
		return v.check().Unknown(p, at, "nothing is mounted on the automount point %s yet", at)
	case b.Device != b.Mounted && b.Device != "" && b.Mounted != "":
		return v.check().Fail(p, at, "the next boot mounts %s on %s (%s), not %s, which is mounted now", e.Spec, at, b.from(), m.Source).
			Got("%s: %s", e.Spec, b.Device).Want("%s", v.spec()).WithRemedy(checks.RunHere(v.change(0, "What", v.spec())))
	case !e.isType(m.Type):
		return v.check().Fail(p, at, "the next boot mounts %s as %s (%s), but it is %s", at, e.Type, b.from(), m.Type).
			Got("%s", e.Type).Want("%s", m.Type).WithRemedy(v.mend(v.change(2, "Type", m.Type)))
	case e.subvolume(m) != "":
		return v.check().Fail(p, at, "the next boot mounts another subvolume on %s (%s) than %s, which is mounted now", at, b.from(), m.Root).
			Got("%s", e.subvolume(m)).Want("subvol=%s", m.Root).WithRemedy(checks.RunHere(v.replace(map[string]string{e.subvolume(m): "subvol=" + m.Root})))
	case b.Automount && !b.Enabled, b.Map != "":
		return v.check().Pass(p, at, "%s is a separate mount (%s), mounted on the first access by %s", at, m.Source, b.from())
	case b.Unit != "":
		return v.check().Pass(p, at, "%s is a separate mount (%s), mounted at boot by %s", at, m.Source, b.Unit)
	}
	return v.check().Pass(p, at, "%s is a separate mount (%s), listed in /etc/fstab", at, m.Source)
}

// isType says whether the entry mounts a file system of that type: mount(8) takes
// a list of types, and helpers have names of their own.
func (e entry) isType(t string) bool {
	family := func(t string) string {
		t = strings.TrimPrefix(t, "fuse.")
		return cmp.Or(map[string]string{"nfs4": "nfs", "smb3": "cifs", "smbfs": "cifs", "ntfs-3g": "fuseblk", "ntfs": "fuseblk"}[t], t)
	}
	any := []string{"", "auto", "none", "fuse"}
	return slices.Contains(any, e.Type) || e.bind() || strings.HasPrefix(e.Type, "no") ||
		slices.ContainsFunc(strings.Split(e.Type, ","), func(one string) bool { return family(one) == family(t) })
}

// subvolume is the option by which btrfs would mount another subvolume than m.
func (e entry) subvolume(m mount) string {
	for _, o := range e.Options {
		name, isName := strings.CutPrefix(o, "subvol=")
		other := isName && path.Join("/", name) != m.Root || strings.HasPrefix(o, "subvolid=") && !slices.Contains(m.Options, o)
		if m.Type == "btrfs" && other {
			return o
		}
	}
	return ""
}

// judgeOptions judges how what holds a directory is mounted, now and after a reboot.
func (p place) judgeOptions(dir string, v volume) checks.Finding {
	m := v.Mount
	bad := entry{Options: m.Options}.forbids()
	var then []string
	if e := v.Boot.entry(); e != nil && v.Boot.starts() {
		then = e.forbids()
	}
	switch {
	case m.Type == "autofs":
		return optOptions.Unknown(p, dir, "nothing is mounted on the automount point %s yet", m.Point)
	case unfit[m.Type] != "":
		return optOptions.Fail(p, dir, "%s is on %s, which %s: it cannot hold Carbonio", dir, m.Type, unfit[m.Type]).
			Got("%s", m).Want("ext4 or xfs").WithRemedy(checks.RunHere(p.another())).CausedBy(optMount.Ref(dir))
	case len(bad) == 0 && len(then) > 0:
		return optOptions.Fail(p, dir, "the next boot mounts %s %s (%s)", dir, strings.Join(then, ", "), v.Boot.from()).
			Got("%s", strings.Join(v.Boot.entry().Options, ",")).Want("%s", opposites(then)).WithRemedy(v.mend(v.replace(allowing)))
	case len(bad) == 0:
		return optOptions.Pass(p, dir, "%s is mounted read-write, with exec and suid", dir)
	}
	fix := remount(m.Point, opposites(bad))
	if len(then) > 0 { // first, because a remount takes the other options from fstab
		fix = v.mend(v.replace(allowing)).Then(fix)
	}
	f := optOptions.Fail(p, dir, "%s is mounted %s", dir, strings.Join(bad, ", ")).
		Got("%s", strings.Join(m.Options, ",")).Want("%s", opposites(bad)).WithRemedy(fix, m.Point)
	if bad[0] == "ro" && strings.HasPrefix(m.Type, "ext") {
		f = f.WithEvidence("note", "the kernel makes a file system read-only after an error: see dmesg")
	}
	return f
}

// zextras is what holds /opt/zextras, where that is not what holds /opt.
func (p place) zextras() volume {
	for _, v := range p.Below {
		if v.Mount.Point == p.Zextras.Point {
			return v
		}
	}
	return volume{Mount: p.Zextras}
}

// allowing is what to say instead of an option that forbids something.
var allowing = map[string]string{
	"ro": "rw", "noexec": "exec", "nosuid": "suid", "user": "nouser", "users": "nousers", "group": "nogroup", "owner": "noowner",
}

func opposites(options []string) string {
	var out []string
	for _, o := range options {
		out = append(out, allowing[o])
	}
	return strings.Join(out, ",")
}
