package storage

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/packages"
	"carbonio-check/internal/xslices"
	"carbonio-check/platform"
)

const (
	gb  = 1e9
	gib = 1 << 30
	// tolerance is for what a file system keeps to itself: a disk sold as 100 GB
	// shows a few per cent less.
	tolerance = 0.95
	// leastFree is the threshold of Carbonio's own zmcontrol.
	leastFree = 100e6
)

// A room is a file system and how full it is.
type room = checks.ProbeResult[disk, filesystem]

// A place is what is mounted at and around /opt of a node.
type place struct {
	checks.ProbeResult[checks.NoParams, layout]
	layout
	root                 filesystem // that / is on, if it could be seen
	mailstore, installed bool
}

// judge decides.
func judge(scope checks.Scope, seen checks.Observations) ([]checks.Finding, []checks.Cluster) {
	var out []checks.Finding
	rooms := map[string][]room{}
	for r := range filesystems.Results(seen) {
		rooms[r.Vantage] = append(rooms[r.Vantage], r)
		out = append(out, judgeRoom(scope, r)...)
	}
	for s := range layouts.Results(seen) {
		l, got := s.Data()
		if !got {
			out = append(out, optMount.UnknownFromProbe(s, optDir), dataDisks.UnknownFromProbe(s, s.Vantage), optOptions.UnknownFromProbe(s, optDir), size.UnknownFromProbe(s, "/"))
			continue
		}
		p := place{ProbeResult: s, layout: l, mailstore: scope.Node(s.Vantage).Has(platform.Mailstore), installed: scope.Vantage(s.Vantage).Phase != checks.Preinstall}
		for _, r := range rooms[s.Vantage] {
			if r.Target.Ask.Device == l.Root.Device {
				p.root, _ = r.Data()
			}
		}
		out = append(out, p.judgeMount(), p.judgeOptions(optDir, volume{l.Opt, l.Boot}))
		for _, v := range l.Below {
			out = append(out, p.judgeBoot(v))
		}
		for _, m := range l.Missing {
			out = append(out, p.judgeMissing(m))
		}
		switch {
		case l.FstabUnseen != checks.ProbeError{}:
			out = append(out, dataDisks.Unknown(p, s.Vantage, "could not check whether more should be mounted below /opt or /var: %s", l.FstabUnseen))
		case len(l.Below)+len(l.Missing) == 0:
			out = append(out, dataDisks.Pass(p, s.Vantage, "no disk is mounted below /opt or /var"))
		}
		if l.Zextras.Point != l.Opt.Point {
			out = append(out, p.judgeOptions(zextrasDir, p.zextras()))
		}
		out = append(out, p.judgeSize(scope, rooms[s.Vantage])...)
	}
	for s := range scratches.Results(seen) {
		out = append(out, judgeScratch(s))
	}
	for s := range damages.Results(seen) {
		out = append(out, judgeDamage(s)...)
	}
	return out, nil
}

// judgeRoom judges what is free of a file system.
func judgeRoom(scope checks.Scope, r room) []checks.Finding {
	const sizeless = "%s has no size of its own"
	where := r.Target.Name
	u, got := r.Data()
	switch {
	case !got:
		return []checks.Finding{space.UnknownFromProbe(r, where), inodes.UnknownFromProbe(r, where)}
	case u.Total == 0:
		return []checks.Finding{space.Skip(r, where, sizeless, where), inodes.Skip(r, where, sizeless, where)}
	}
	out := []checks.Finding{judgeFree(r, stock{
		space, "space", percent(u.Free, u.Total), spaceFree.Value(scope), u.Free < leastFree,
		checks.Textf("%s of %s free", amount(u.Free), amount(u.Total)), "du -xh --max-depth=3 %s | sort -h | tail -20",
	}).WithMeasurement(freeSpace, float64(u.Free)/float64(u.Total)).WithMeasurement(freeBytes, float64(u.Free))}
	if where == bootDir && len(out[0].Remedy) > 0 {
		out[0] = out[0].WithRemedy(packages.RemoveOldKernelsRemedy(scope.Vantage(r.Vantage).OS))
	}
	if u.Inodes == 0 {
		return append(out, inodes.Skip(r, where, "the file system of %s creates inodes as it needs them", where))
	}
	return append(out, judgeFree(r, stock{
		inodes, "inodes", percent(u.InodesFree, u.Inodes), inodesFree.Value(scope), u.InodesFree == 0,
		checks.Textf("%d of %d inodes free", u.InodesFree, u.Inodes), "du -x --inodes --max-depth=3 %s | sort -n | tail -20",
	}))
}

// A stock is something that a file system may run out of.
type stock struct {
	check       *checks.Check
	name        string
	free, least float64 // per cent
	out         bool
	seen        checks.Text
	du          string
}

func judgeFree(r room, s stock) checks.Finding {
	where := r.Target.Name
	seen := checks.Textf("%s (%.0f %%)", s.seen, s.free)
	u, _ := r.Data()
	var f checks.Finding
	switch {
	case s.out:
		f = s.check.Fail(r, where, "%s is out of %s", where, s.name)
	case s.free < s.least:
		f = s.check.Warn(r, where, "%s is running out of %s", where, s.name)
	default:
		return s.check.Pass(r, where, "%s has %s", where, seen)
	}
	return f.Got("%s%s", seen, u.room()).Want("%g %% free", s.least).
		WithRemedy(checks.RunHere(u.grow()).Then(checks.RunHere(fmt.Sprintf(s.du, where))), where)
}

// A demand is how much is needed, in GB, and why.
type demand struct {
	gb  float64
	why string
}

// judgeSize compares the disks with the profile of the node and, on a mailstore,
// with its users. Where /opt is part of the system's file system, one disk must
// hold both.
func (p place) judgeSize(scope checks.Scope, rooms []room) []checks.Finding {
	node := scope.Node(p.Vantage)
	profile := platform.ProfileFor(checks.SizingProfiles.Value(scope), node, scope.Topology)
	system := demand{profile.DiskGB, fmt.Sprintf("%g GB for the system (profile %s)", profile.DiskGB, profile.Name)}
	var mail demand
	if n, each := users.Value(scope), quota.Value(scope); p.mailstore && n > 0 {
		total := float64(n) * each
		mail = demand{total, fmt.Sprintf("%d users × %g GB = %g GB of mail", n, each, total)}
	}
	if p.Opt.Device == p.Root.Device || !p.mailstore {
		return []checks.Finding{p.judgeDisk("/", rooms, system, mail)}
	}
	own := func(r room) bool { return r.Target.Ask.Device == p.Opt.Device || within(r.Target.Name, optDir) }
	out := []checks.Finding{p.judgeDisk("/", slices.DeleteFunc(slices.Clone(rooms), own), system)}
	if mail.gb > 0 {
		out = append(out, p.judgeDisk(optDir, xslices.Filter(rooms, own), mail))
	}
	return out
}

// judgeDisk adds up file systems. One that could not be seen matters only when
// the others are not enough.
func (p place) judgeDisk(where string, rooms []room, demands ...demand) checks.Finding {
	var need float64
	var whys []string
	for _, d := range demands {
		if d.gb > 0 {
			need, whys = need+d.gb, append(whys, d.why)
		}
	}
	sum := strings.Join(whys, " + ")
	if len(whys) > 1 {
		sum += fmt.Sprintf(" = %g GB", need)
	}
	var have uint64
	var roomy filesystem // the one that could grow most
	var seen []room
	var names, unseen []string
	for _, r := range rooms {
		if u, got := r.Data(); got {
			have, seen, names = have+u.Total, append(seen, r), append(names, r.Target.Name)
			if u.Spare > roomy.Spare {
				roomy = u
			}
		} else {
			unseen = append(unseen, r.Target.Name)
		}
	}
	slices.Sort(names)
	slices.Sort(unseen)
	switch {
	case need == 0:
		return size.Skip(p, where, "policy.profiles has no size for the components of this node")
	case float64(have) >= need*gb*tolerance:
		return size.Pass(checks.Combine(seen...), where, "%s, where %g GB are required", amount(have), need)
	case len(rooms) == 0:
		return size.Unknown(p, where, "the size of %s was not checked", where)
	case len(unseen) > 0:
		return size.Unknown(p, where, "could not check the size of %s", strings.Join(unseen, ", "))
	}
	return size.Warn(checks.Combine(seen...), where, "%s: %s, where %g GB are required", strings.Join(names, ", "), amount(have), need).
		Got("%s%s", amount(have), roomy.room()).Want("%g GB (%.0f GiB)", need, need*gb/gib).WithEvidence("sum", "%s", sum).
		WithRemedy(checks.RunHere(cmp.Or(p.carve(), roomy.grow())))
}

func percent(part, whole uint64) float64 { return float64(part) / float64(whole) * 100 }

// amount gives a size in both units that people read: "107 GB (100 GiB)".
func amount(n uint64) checks.Amount {
	if n < gb {
		return checks.Amount(fmt.Sprintf("%.0f MB", float64(n)/1e6))
	}
	return checks.Amount(fmt.Sprintf("%.0f GB (%.0f GiB)", float64(n)/gb, float64(n)/gib))
}
