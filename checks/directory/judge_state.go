package directory

import (
	"cmp"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"time"

	"carbonio-check/checks"
	"carbonio-check/checks/cluster"
	"carbonio-check/internal/xslices"
)

// count is how many entries a server holds, without those that only stand in for
// others, and whether that is certain.
func (m *member) count() (n int64, sure bool) {
	if m.Last == nil || m.Last.Entries == nil {
		return 0, false
	}
	n = *m.Last.Entries - int64(len(m.Glue))
	if m.Root != nil && *m.Root {
		n--
	}
	return n, m.Root != nil
}

func (m *member) holds() int64 {
	n, _ := m.count()
	return n
}

// richest is the server that holds the most entries, and which hold fewer.
func richest(all []*member) (most *member, fewer []*member) {
	if len(all) == 0 {
		return nil, nil
	}
	most = slices.MaxFunc(all, func(a, b *member) int { return cmp.Compare(a.holds(), b.holds()) })
	return most, xslices.Filter(all, func(m *member) bool { return m.holds() < most.holds() })
}

// complete gives the servers that lack entries what the others hold. Masters are left running
// where only replicas lack any.
func (v view) complete(lacking []*member) checks.Remedy {
	working := cluster.Poll(v.Members, (*member).works).Yes
	if slices.ContainsFunc(lacking, (*member).master) {
		lacking = working
	}
	return export(working).Then(v.merge(lacking, working))
}

// known is a server as the vantage sees it that read its configuration: this one
// if it did, else another.
func (v view) known(m *member) *member {
	if m.Config != nil {
		return m
	}
	if i := slices.IndexFunc(v.everywhere, func(o *member) bool { return o.Name == m.Name && o.Config != nil }); i >= 0 {
		return v.everywhere[i]
	}
	return m
}

// useless says that a server that responds is known to be no spare for reading: it has nothing
// of what the others have, or replicates from none of them.
func (v view) useless(m *member) bool {
	k := v.known(m)
	switch {
	case len(v.Members) < 2 || k.Config == nil || k.Last == nil:
		return false
	case k.unfilled():
		return true
	case v.alone(m):
		return false
	case !v.inventory: // an agreement may be with one that nobody lists
		return len(k.Config.Agreements) == 0
	}
	return !slices.ContainsFunc(v.Members, func(o *member) bool { return o != m && v.replicates(k, o) })
}

// serves says whether a server can take over for reading.
func (v view) serves(m *member) cluster.Tristate {
	if m.works() == cluster.Yes && v.useless(m) {
		return cluster.No
	}
	return m.works()
}

// accepts says whether a master can take over for writing. Where nobody has a
// login that shows it, one that responds is taken to.
func (v view) accepts(m *member) cluster.Tristate {
	k := v.known(m)
	full := k.Last != nil && slices.ContainsFunc(k.Last.Databases, v.full) // it refuses them, or keeps them to itself
	shadow := k.Config != nil && len(k.Config.Agreements) > 0 && !k.Config.Multi
	if m.works() == cluster.Yes && (full || shadow || len(k.barred()) > 0) {
		return cluster.No
	}
	return v.serves(m)
}

// unfit is why a server that responds cannot take over, as its own check says it: that one does
// not apply to every node that looks, and may not be asked for.
func (v view) unfit(m *member) (checks.Finding, bool) {
	k := v.known(m)
	if v.serves(m) != cluster.No && (m.Replica || v.accepts(m) != cluster.No) {
		return checks.Finding{}, false
	}
	// As the other vantage read it, but the same member of this view.
	v.Members = slices.Clone(v.Members)
	v.Members[slices.Index(v.Members, m)] = k
	for _, f := range []checks.Finding{v.judgeWritable(k), v.judgeSpace(k), v.judgeAgreements(k), v.judgeCSN(k, v.goal())} {
		if f.Status == checks.Fail {
			return f, true
		}
	}
	return checks.Finding{}, false
}

// barred are the settings because of which a server refuses changes.
func (m *member) barred() (out []string) {
	if m.Config != nil {
		for _, b := range m.Config.Barred {
			out = append(out, fmt.Sprintf("%s: %s in %s", b.Attribute, b.Value, b.Entry))
		}
	}
	if m.Last != nil && slices.ContainsFunc(m.Last.Databases, func(d database) bool { return d.ReadOnly && d.Suffix == "" }) {
		out = append(out, "readOnly: TRUE in cn=monitor")
	}
	return out
}

func (v view) judgeWritable(m *member) checks.Finding {
	switch {
	case m.Replica:
		return writable.Skip(v, m.Name, "%s is a replica, which accepts no changes by design", m.Name)
	case m.Config == nil:
		return v.unseen(writable, m, m.NoConfig)
	}
	barred := m.barred()
	if len(barred) == 0 {
		return writable.Pass(v, m.Name, "%s is not set to read-only", m.Name)
	}
	return writable.Fail(v, m.Name, "%s accepts no changes: it is set to read-only", m.Name).
		Got("%s", strings.Join(barred, "\n")).Want("neither olcReadOnly nor olcRestrict").WithRemedy(checks.RunOn(m.Name, v.unbar(m)), m.Name)
}

// unbar makes the commands that allow changes again. What is set for the whole
// server also locks cn=config: that is only changed while slapd is stopped.
func (v view) unbar(m *member) string {
	var ldif []string
	locked := false
	for _, b := range m.Config.Barred {
		if b.Attribute != "olcReadOnly" && b.Attribute != "olcRestrict" {
			continue
		}
		entry := "cn=config"
		switch lower := strings.ToLower(b.Entry); {
		case databaseForm.MatchString(lower):
			entry = lower
			locked = locked || strings.Contains(lower, "{-1}")
		default:
			locked = true
		}
		change := fmt.Sprintf("dn: %s\nchangetype: modify\ndelete: %s\n", entry, b.Attribute)
		if !slices.Contains(ldif, change) {
			ldif = append(ldif, change)
		}
	}
	text := " <<EOF\n" + strings.Join(ldif, "\n") + "EOF"
	switch {
	case len(ldif) == 0: // cn=monitor lasts until the next start
		return v.slapd(m, "restart")
	case locked:
		return v.slapd(m, "stop") + "\nsu zextras -s /bin/sh -c '/opt/zextras/common/sbin/slapmodify -n 0 -F /opt/zextras/data/ldap/config'" +
			text + "\n" + v.slapd(m, "start")
	}
	return "ldapmodify -x -ZZ -H ldap://" + m.Name + " -D cn=config -W" + text
}

// databaseForm is the name of a database's entry in cn=config, in lower case.
var databaseForm = regexp.MustCompile(`^olcdatabase=\{-?\d{1,3}\}[a-z]{1,20},cn=config$`)

// pages is what a change may need at the most: slapd cannot use pages that became
// free with the last ones.
const pages = 16

func (d database) name() string {
	if d.Suffix == "" {
		return "the main database"
	}
	return "the database " + d.Suffix
}

// used is how much of a database is in use, in percent. What is free again counts
// as free only beyond what the last changes keep.
func (d database) used() float64 {
	if d.Max <= 0 {
		return 0
	}
	return 100 * (1 - float64(d.left())/float64(d.Max))
}

// left are the pages that can still be used.
func (d database) left() int64 {
	return min(max(d.Max-d.Used, 0)+max(d.Free-4*pages, 0), d.Max)
}

func (v view) full(d database) bool {
	return d.Max > 0 && (d.left() < pages || d.used() >= usedFail.Value(v.scope))
}

func (v view) judgeSpace(m *member) checks.Finding {
	switch {
	case m.works() != cluster.Yes, m.Last.NoMonitor != checks.ProbeError{}, m.User == "":
		return v.unseen(space, m, m.NoLogin, m.Last.NoMonitor)
	case len(m.Last.Databases) == 0:
		return v.unseen(space, m, failed("cn=monitor does not list the size of any database"))
	}
	var seen checks.TextLines
	var worst *database
	for i, d := range m.Last.Databases {
		seen = append(seen, checks.Textf("%s: %.0f%% of %d pages", d.name(), d.used(), d.Max))
		if worst == nil || d.left()*worst.Max < worst.left()*d.Max {
			worst = &m.Last.Databases[i]
		}
	}
	f := space.Pass(v, m.Name, "the databases of %s have room", m.Name)
	switch {
	case v.full(*worst) && worst.Suffix != "":
		f = space.Fail(v, m.Name, "%s of %s is full: changes made there reach no other server", worst.name(), m.Name)
	case v.full(*worst):
		f = space.Fail(v, m.Name, "%s of %s is full: it accepts no changes, and none arrive from others", worst.name(), m.Name)
	case worst.used() >= usedWarn.Value(v.scope):
		f = space.Warn(v, m.Name, "%s of %s is %.0f%% full", worst.name(), m.Name, worst.used())
	}
	if f.Status != checks.Pass {
		f = f.Want("less than %g%%", usedWarn.Value(v.scope)).WithRemedy(checks.RunOn(m.Name, m.enlarge(*worst)), m.Name)
	}
	return f.Got("%s", seen)
}

// enlarge makes the commands that double a database. Carbonio numbers the log of
// changes 2 and the entries 3.
func (m *member) enlarge(d database) string {
	const pageSize = 4096
	number := 3
	if d.Suffix != "" {
		number = 2
	}
	return fmt.Sprintf("df -h /opt/zextras/data/ldap\nldapmodify -x -ZZ -H ldap://%s -D cn=config -W <<EOF\ndn: olcDatabase={%d}mdb,cn=config\nchangetype: modify\nreplace: olcDbMaxSize\nolcDbMaxSize: %d\nEOF\n"+
		"carbonio-check directory   # changes made while it was full may be missing on other servers", m.Name, number, 2*pageSize*d.Max)
}

// judgeClock judges whether a change is dated in the future, by the clock of who
// looked: slapd gives later changes earlier numbers then.
func (v view) judgeClock() checks.Finding {
	readable := xslices.Filter(v.Members, (*member).readable)
	if len(readable) == 0 {
		return clock.Unknown(v, all, "no last change could be read: %s", v.Members[0].reason(v.Members[0].Last.NoCSN))
	}
	if !slices.ContainsFunc(readable, func(m *member) bool { return len(m.Last.CSNs) > 0 }) {
		if len(v.Members) == 1 {
			return v.single(clock, v.Members[0], "directory server: nothing is replicated")
		}
		return clock.Unknown(v, all, "no server shows a contextCSN")
	}
	ahead := vector{}
	for _, m := range readable {
		for sid, csn := range v.vector(m.Last.CSNs) {
			if timeOf(csn).Sub(m.Last.At) > time.Duration(aheadFail.Value(v.scope)) {
				ahead[sid] = max(ahead[sid], csn)
			}
		}
	}
	owners := xslices.Filter(v.masters(), func(m *member) bool {
		return slices.ContainsFunc(v.known(m).ids(), func(sid string) bool { return ahead[sid] != "" })
	})
	hidden := xslices.Filter(v.masters(), func(m *member) bool { return v.known(m).Config == nil })
	switch {
	case len(ahead) == 0:
		return clock.Pass(v, all, "no change is dated in the future")
	case len(owners) == 0 && len(hidden) == 0:
		return clock.Pass(v, all, "no master has the server ID of a change that is dated in the future")
	}
	var ids []string
	var seen checks.TextLines
	for _, sid := range slices.Sorted(maps.Keys(ahead)) {
		ids = append(ids, number(sid))
		seen = append(seen, checks.Textf("server ID %s: %s UTC", number(sid), checks.Amount(timeOf(ahead[sid]).Format(time.DateTime))))
	}
	f := clock.Fail(v, all, "the last change of server ID %s is dated in the future: until then, others ignore what is changed there", strings.Join(ids, ", ")).
		Got("%s", seen).Want("at the latest %s UTC", checks.Amount(readable[0].Last.At.UTC().Format(time.DateTime)))
	// With an ID that has no such change, what is changed from now on arrives.
	var fix checks.Remedy
	for _, m := range owners {
		fix = fix.Then(checks.RunOn(m.Name, "timedatectl   # first the clock must be right"), v.renumber(m),
			checks.RunOn(m.Name, "carbonio-check directory   # what did not arrive before is still missing: directory.entries adds it"))
	}
	f = f.WithRemedy(fix).CausedBy(checks.ClockOffsetRef(v.Vantage)) // in whose eyes it is the future
	for _, m := range owners {
		f = f.CausedBy(checks.ClockOffsetRef(m.Name))
	}
	return f
}
