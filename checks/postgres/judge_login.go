package postgres

import (
	"fmt"
	"slices"

	"carbonio-check/checks"
	"carbonio-check/checks/peer"
)

// owned are the databases that Carbonio creates, each owned by the user of the same
// name.
var owned = []string{
	"abq", "activesync", "auth", "carbonio-docs-connector-db", "carbonio-files-db",
	"carbonio_adm", "core", "ha", "powerstore",
}

// judgeLogins judges what each node said to the login. Every node holds the same
// databases: one of them is enough for the owners.
func (v view) judgeLogins(scope checks.Scope, vantage string, seen checks.Observations) []checks.Finding {
	var out, unseen []checks.Finding
	read := false
	for s := range logins.Results(seen) {
		if s.Vantage != vantage {
			continue
		}
		name := s.Target.Node
		said, _ := s.Data()
		if said.Version > 0 {
			if out = append(out, judgeConnections(scope, s, said), judgeSlots(scope, s, said), judgeCollation(s, said)); !read {
				out = append(out, judgeOwners(s, said)...)
			}
			read = true
			continue
		}
		f := judgeRefusal(s, said)
		if l, led := v.leader(); led && l.Node() == name {
			f = f.AsOutage()
		}
		other := (*checks.Check).Unknown
		if v.comingUp(name) && (said.Contact.State == peer.Refused || said.Refusal.Code == startingUp) {
			f = connections.Skip(s, name, "PostgreSQL on %s is not running yet", name)
		}
		if said.Insecure != "" || f.Status == checks.Skip { // which is said once
			other = (*checks.Check).Skip
		}
		out = append(out, f)
		for _, c := range []*checks.Check{slots, collation} {
			out = append(out, other(c, s, name, "%s", f.Message).CausedBy(connections.Ref(name)).CausedBy(f.Needs...))
		}
		unseen = append(unseen, other(databases, s, name, "%s", f.Message).CausedBy(connections.Ref(name)).CausedBy(f.Needs...))
	}
	if !read {
		out = append(out, unseen...)
	}
	return out
}

// judgeRefusal judges a login that did not succeed.
func judgeRefusal(s checks.ProbeResult[ask, server], said server) checks.Finding {
	name := s.Target.Node
	_, got := s.Data()
	switch code := said.Refusal.Code; {
	case !got:
		return connections.UnknownFromProbe(s, name).CausedBy(agreement.Ref(name), checks.PortRef(name, portPostgres, "tcp"))
	case said.Contact.State != "":
		return connections.Unknown(s, name, "PostgreSQL on %s %s", name, said.Contact).CausedBy(agreement.Ref(name), replicas.Ref(name), checks.PortRef(name, portPostgres, "tcp"))
	case said.Insecure != "":
		return connections.Unknown(s, name, "the login was not sent to %s, whose identity could not be verified: %s", name, said.Insecure).
			WithRemedy(checks.Advise("give PostgreSQL a certificate; or, if the network in between can be trusted, name the node in logins.postgres_unverified"))
	case code == tooMany:
		return connections.Fail(s, name, "PostgreSQL on %s refuses logins: too many connections", name).Got("%s", said.Refusal.Words).Want("free connections").WithRemedy(connections.Remedy.OnNode(name).Repeatable())
	case code == startingUp:
		return connections.Warn(s, name, "PostgreSQL on %s does not accept logins at the moment", name).Got("%s", said.Refusal.Words).Want("logins").WithRemedy(journal(name))
	case said.Refusal.denied():
		return connections.Unknown(s, name, "PostgreSQL on %s does not accept the login that the configuration names", name).Got("%s", said.Refusal.Words)
	}
	return connections.Fail(s, name, "PostgreSQL on %s refuses logins", name).Got("%s: %s", said.Refusal.Code, said.Refusal.Words).Want("logins").WithRemedy(journal(name))
}

func judgeConnections(scope checks.Scope, s checks.ProbeResult[ask, server], said server) checks.Finding {
	name, most := s.Target.Node, fullness.Value(scope)
	saw := checks.Textf("%d of %d connections", said.Connections, said.Limit)
	switch {
	case said.Limit == 0: // by an older carbonio-check
		return connections.Unknown(s, name, "%s was not asked for its connections", name)
	case said.Connections*100 > said.Limit*most:
		return connections.Warn(s, name, "PostgreSQL on %s uses %s", name, saw).Got("%s", saw).Want("at most %d %%", most).
			WithRemedy(connections.Remedy.OnNode(name).Repeatable())
	}
	return connections.Pass(s, name, "PostgreSQL on %s accepts logins and uses %s", name, saw)
}

// judgeSlots judges the slots of one server by the worst of them. On a replica
// Patroni keeps the same slots, unused, and moves them on.
func judgeSlots(scope checks.Scope, s checks.ProbeResult[ask, server], said server) checks.Finding {
	name, most := s.Target.Node, int64(slotWAL.Value(scope))<<20
	var lines checks.TextLines
	var lost, idle []string
	for _, slot := range said.Slots {
		state := map[bool]string{true: "used", false: "not used"}[slot.Active]
		line := checks.Textf("%s: %s, keeps %s", slot.Name, state, size(slot.Kept))
		if slot.Status != "" {
			line = checks.Textf("%s %s", line, slot.Status)
		}
		lines = append(lines, line)
		switch {
		case slot.Status == "lost" || slot.Status == "unreserved":
			lost = append(lost, slot.Name)
		case !slot.Active && slot.Kept > most:
			idle = append(idle, slot.Name)
		}
	}
	if len(lines) == 0 {
		lines = checks.TextLines{checks.Textf("no slot")}
	}
	switch {
	case said.Limit == 0:
		return slots.Unknown(s, name, "%s was not asked for its replication slots", name)
	case len(lost) > 0:
		return slots.Fail(s, name, "WAL that a replica still needs is removed on %s, or will be: %s", name, list(lost)).Got("%s", lines).Want("reserved").
			WithRemedy(checks.RunOn(name, "psql -c 'SELECT slot_name, active, wal_status FROM pg_replication_slots'   # which replica is it? It must be copied again").Repeatable())
	case len(idle) > 0:
		return slots.Warn(s, name, "a replication slot on %s keeps WAL that nobody fetches: %s", name, list(idle)).Got("%s", lines).Want("at most %s", size(most)).WithRemedy(slots.Remedy.OnNode(name).Repeatable())
	}
	return slots.Pass(s, name, "no replication slot on %s keeps WAL that nobody fetches (slots: %d)", name, len(said.Slots)).Got("%s", lines)
}

func judgeOwners(b checks.Basis, s server) []checks.Finding {
	var out []checks.Finding
	n := 0
	for _, d := range s.Databases {
		if !slices.Contains(owned, d.Name) {
			continue
		}
		if n++; d.Owner != d.Name {
			out = append(out, databases.Fail(b, d.Name, "the database %s is owned by %s", d.Name, d.Owner).Got("%s", d.Owner).Want("%s", d.Name).
				WithRemedy(checks.Run(fmt.Sprintf(`psql -c 'ALTER DATABASE "%s" OWNER TO "%[1]s"'   # on the leader`, d.Name))))
		}
	}
	switch {
	case n == 0:
		out = append(out, databases.Warn(b, subject, "PostgreSQL has no Carbonio database").Got("none").Want("%s", list(owned)).
			WithRemedy(checks.Run("carbonio-mailbox-db-bootstrap carbonio_adm 127.0.0.1   # on a database connector; likewise carbonio-files-db-bootstrap, …")))
	case len(out) == 0:
		out = append(out, databases.Pass(b, subject, "all Carbonio databases (%d) are owned by the user of the same name", n))
	}
	return out
}
