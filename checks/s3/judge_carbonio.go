package s3

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/carbonio"
)

type installationSight = checks.ProbeResult[checks.NoParams, installation]

// judgeVolumes checks that every mailstore of the platform has volumes in the
// buckets, and that the volumes of this one are centralised.
func judgeVolumes(scope checks.Scope, s installationSight) []checks.Finding {
	at := s.Target.Name
	in, got := s.Data()
	switch {
	case !got:
		return []checks.Finding{volumes.UnknownFromProbe(s, at)}
	case len(mailstoresOf(scope)) < 2:
		return []checks.Finding{volumes.Skip(s, at, "the platform has a single mailstore: its volumes need not be shared")}
	case in.Unlisted == "" && len(in.Buckets) == 0:
		return []checks.Finding{volumes.Warn(s, at, "Carbonio has no bucket: every mailstore keeps its mail on local volumes, and no other can take over").
			Got("no bucket in carbonio core listBuckets all").Want("a centralised volume, if the platform is to be highly available")}
	}
	return append(judgeUses(scope, s, in), judgePrimaries(s, in))
}

// judgePrimaries judges the primary volumes of one mailstore. The volume created
// by the installation stays after a move; only the current one takes new mail.
func judgePrimaries(s installationSight, in installation) checks.Finding {
	at := s.Target.Name
	var current, former, unsaid, good []string
	var moves checks.Remedy
	var central volume
	for _, v := range in.Primaries {
		switch {
		case v.Centralized == nil:
			unsaid = append(unsaid, v.Name)
		case *v.Centralized:
			good = append(good, v.Name)
			central = v
		case v.Current != nil && !*v.Current:
			former = append(former, v.Name)
		default:
			current = append(current, v.Name)
		}
	}
	for _, name := range former {
		moves = moves.Then(carbonio.CommandRemedy(at, "powerstore", "doVolumeToVolumeMove", name, central.Name))
	}
	const want = "centralized true for every primary volume"
	switch {
	case in.Unread != "":
		return volumes.Unknown(s, at, "the primary volumes could not be read: %s", in.Unread)
	case len(current) > 0:
		return volumes.Fail(s, at, "new mail goes to a volume that is not centralised: %s", strings.Join(current, ", ")).
			Got("%s", strings.Join(current, "\n")).Want("%s", want).
			WithRemedy(carbonio.CommandRemedy(at, "powerstore", "doUpdateVolume", strings.ToUpper(central.Store), central.Name, "current_volume", "true"))
	case len(unsaid) > 0:
		return volumes.Unknown(s, at, "getAllVolumes does not say whether these are centralised: %s", strings.Join(unsaid, ", "))
	case len(former) > 0:
		return volumes.Warn(s, at, "older mail on %s is not centralised", strings.Join(former, ", ")).
			Got("%s", strings.Join(former, "\n")).Want("%s", want).WithRemedy(moves)
	}
	return volumes.Pass(s, at, "new and old mail is on centralised volumes: %s", strings.Join(good, ", "))
}

// judgeUses looks for every mailstore of the platform under "usage in powerstore
// volumes" of a bucket. A bucket without volumes is for something else: a backup.
func judgeUses(scope checks.Scope, s installationSight, in installation) []checks.Finding {
	if in.Unlisted != "" {
		return []checks.Finding{volumes.Unknown(s, "buckets", "the buckets could not be listed: %s", in.Unlisted)}
	}
	var out []checks.Finding
	for _, b := range in.Buckets {
		if len(b.Uses) == 0 {
			continue
		}
		at := b.Name + " " + b.UUID
		var missing, uses []string
		var fixes checks.Remedy
		for _, name := range mailstoresOf(scope) {
			if !slices.ContainsFunc(b.Uses, func(u use) bool { return sameNode(u.Server, name) }) {
				missing = append(missing, name)
				fixes = fixes.Then(carbonio.CommandRemedy(name, "powerstore", "doCreateVolume", "Centralized", b.Uses[0].Server, b.Uses[0].Volume))
			}
		}
		for _, u := range b.Uses {
			uses = append(uses, "server: "+u.Server+"  volume: "+u.Volume)
		}
		f := volumes.Pass(s.Proof().AcceptPartial(), at, "bucket %s is used by every mailstore", b.Name)
		if len(missing) > 0 {
			f = volumes.Fail(s, at, "bucket %s is not used by %s", b.Name, strings.Join(missing, ", ")).
				Got("%s", strings.Join(uses, "\n")).Want("every mailstore under usage in powerstore volumes").WithRemedy(fixes)
		}
		out = append(out, f)
	}
	if len(out) == 0 {
		return []checks.Finding{volumes.Fail(s, "buckets", "no bucket is used by a volume").
			Got("%d buckets, none with usage in powerstore volumes", len(in.Buckets))}
	}
	return out
}

// sameNode also matches the short name of a node.
func sameNode(said, node string) bool {
	short, _, _ := strings.Cut(node, ".")
	return strings.EqualFold(said, node) || strings.EqualFold(said, short)
}

func judgeCarbonio(s installationSight) []checks.Finding {
	at := s.Target.Name
	in, got := s.Data()
	switch {
	case !got:
		return []checks.Finding{ownTest.UnknownFromProbe(s, at)}
	case in.Unlisted != "":
		return []checks.Finding{ownTest.Unknown(s, at, "the buckets could not be listed: %s", in.Unlisted)}
	case len(in.Buckets) == 0:
		return []checks.Finding{ownTest.Skip(s, at, "Carbonio has no bucket")}
	}
	var out []checks.Finding
	for _, b := range in.Buckets {
		name := b.Name + " " + b.UUID
		switch t := b.Test; {
		case t == nil:
			out = append(out, ownTest.Unknown(s, name, "not tested: there are more than %d buckets", maxBuckets))
		case t.Unseen != "":
			out = append(out, ownTest.Unknown(s, name, "could not be tested: %s", t.Unseen))
		case !t.OK:
			out = append(out, ownTest.Fail(s, name, "Carbonio cannot use its bucket %s (exit status %s)", b.Name, strconv.Itoa(t.Exit)).
				Got("%s", cmp.Or(t.Output, "no output")).Want("connection ok").
				WithRemedy(checks.RunHere("su - zextras -c 'carbonio core testS3Connection "+b.UUID+"'     # once carbonio core doUpdateBucket has the correct endpoint and keys"), b.UUID))
		default: // each test is complete by itself
			out = append(out, ownTest.Pass(s.Proof().AcceptPartial(), name, "Carbonio can write, read and delete in its bucket %s", b.Name))
		}
	}
	return out
}
