package replica

import (
	"fmt"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/carbonio"
	"carbonio-check/checks/cluster"
	"carbonio-check/internal/xslices"
)

// counted are the accounts of a mailstore.
type counted struct {
	checks.ProbeResult[source, roll]
}

// words are what is said of so many accounts.
var words = map[trouble]string{
	onItself:    "only on the account's own mailstore",
	unavailable: "not available",
	cutOff:      "without a connection to Kafka",
	paused:      "paused",
	behind:      "behind, and receiving no changes",
	astray:      "on a node that is not a mailstore",
	gone:        "of accounts that no longer exist there",
	missing:     "missing",
	tied:        "of the same priority as another one",
	catchingUp:  "not complete, and receiving changes",
}

// some are the counts of those troubles that there are: "2 paused, 1 missing".
func (r roll) some(of ...trouble) (int, checks.Text) {
	sum, said := 0, checks.TextLines{}
	for _, t := range of {
		if n := r.Troubles[t]; n > 0 {
			sum += n
			said = append(said, checks.Textf("%d %s", n, words[t]))
		}
	}
	return sum, checks.JoinTexts(said, ", ")
}

// judgeAccounts judges whether the accounts of a mailstore would be served elsewhere, with
// all that they have. That one has no replica may be meant: the licence is for those that
// are replicated.
func (s counted) judgeAccounts() checks.Finding {
	at := s.Target.Name
	in, got := s.Data()
	broken, brokenWords := in.some(onItself, unavailable, cutOff, paused, behind, astray)
	weak, weakWords := in.some(missing, tied, catchingUp)
	var f checks.Finding
	switch {
	case !got:
		return accounts.UnknownFromProbe(s, at).CausedBy(service.Ref(at))
	case broken > 0:
		f = accounts.Fail(s, at, "accounts without a replica that could take over with all changes: %d of %d (%s)", broken, in.Accounts, brokenWords)
	case in.Unlisted != "":
		return accounts.Unknown(s, at, "could not check which accounts have no replica: the directory did not list them: %s", in.Unlisted)
	case in.Accounts == 0:
		return accounts.Pass(s, at, "there are no accounts on %s", at)
	case in.Replicated == 0:
		f = accounts.Fail(s, at, "none of the %d accounts has a replica: if %s is lost, they have no mail", in.Accounts, at)
	case weak > 0:
		f = accounts.Warn(s, at, "accounts whose replica needs attention: %d of %d (%s)", weak, in.Accounts, weakWords)
	default:
		return accounts.Pass(s, at, "each of the %d accounts has a replica that is up to date", in.Accounts)
	}
	if broken > 0 && broken == in.Troubles[astray] {
		f = f.CausedBy(orphans.Ref(at))
	}
	for _, a := range in.Worst {
		if a.Trouble == unavailable || a.Trouble == cutOff {
			f = f.CausedBy(service.Ref(a.Destination))
		}
	}
	return f.Got("%s", in.list(false)).Want("an available replica on another mailstore for each account").
		CausedBy(service.Ref(at), brokers.Ref("brokers")).WithRemedy(s.remedy(in))
}

// judgeOrphans judges replicas that nobody can use.
func (s counted) judgeOrphans() checks.Finding {
	at := s.Target.Name
	in, got := s.Data()
	n, said := in.some(astray, gone)
	switch {
	case !got:
		return orphans.UnknownFromProbe(s, at).CausedBy(service.Ref(at))
	case in.Unlisted != "" && n == 0:
		return orphans.Unknown(s, at, "could not check which accounts exist: the directory did not list them: %s", in.Unlisted)
	case n == 0:
		return orphans.Pass(s, at, "every replica belongs to an account on %s, and is on a mailstore", at)
	}
	f := orphans.Warn(s, at, "orphaned replicas: %s", said).Got("%s", in.list(true))
	if in.Troubles[astray] > 0 {
		f.Status = checks.Fail // its account has none, or one less than was meant
	}
	for _, a := range in.Worst {
		switch a.Trouble {
		case astray:
			command := s.Target.Ask.Command
			return f.WithRemedy(checks.RunOn(s.Vantage, fmt.Sprintf("su - zextras -c 'carbonio %s removeAccountDestination %s accounts %s'     # only if that mailstore will not come back", command, a.Destination, a.Name)),
				command, a.Destination, a.Name)
		case gone:
			return f.WithRemedy(checks.RunOn(s.Vantage, "su - zextras -c 'carbonio prov ga "+a.Name+" zimbraMailHost'     # whether it was deleted, or is on another mailstore").Repeatable(), a.Name)
		}
	}
	return f
}

// list names the accounts that were kept: those with orphans, or the others.
func (r roll) list(orphaned bool) checks.TextLines {
	var out checks.TextLines
	for _, a := range r.Worst {
		if orphaned && a.Trouble != astray && a.Trouble != gone || !orphaned && a.Trouble == gone {
			continue
		}
		line := checks.Textf("%s: %s", a.Name, words[a.Trouble])
		if a.Destination != "" {
			line = checks.Textf("%s, on %s", line, a.Destination)
		}
		if a.Lag > 0 {
			line = checks.Textf("%s, %d changes behind", line, a.Lag)
		}
		out = append(out, line)
	}
	return out
}

// remedy is for those of the worst accounts that have the gravest trouble.
func (s counted) remedy(in roll) checks.Remedy {
	if len(in.Worst) == 0 {
		return nil
	}
	first, command := in.Worst[0], s.Target.Ask.Command
	var names []string
	for _, a := range in.Worst {
		if a.Trouble == first.Trouble && a.Destination == first.Destination && checks.IsShellSafe(a.Name) {
			names = append(names, a.Name)
		}
	}
	them := strings.Join(names, ",")
	set := func(priority string) checks.Remedy {
		for _, m := range s.Target.Ask.Mailstores {
			if m != s.Target.Name {
				return carbonio.CommandRemedy(s.Vantage, command, "setAccountDestination", m, priority, "accounts", them)
			}
		}
		return nil
	}
	switch first.Trouble {
	case onItself, missing:
		return set("10")
	case cutOff:
		if checks.IsShellSafe(first.Destination) {
			return checks.RunOn(first.Destination, "carbonio-check replica.brokers replica.service network.port kafka     # why it has no connection").Repeatable()
		}
	case unavailable, paused, behind:
		return carbonio.CommandRemedy(s.Vantage, command, "restartReplicas", "accounts", them)
	case tied:
		return carbonio.CommandRemedy(s.Vantage, command, "setAccountDestination", first.Destination, "20", "accounts", them)
	}
	return nil
}

// needed are the services without which nothing can be promoted.
var needed = []string{"Kafka", "PostgreSQL", "directory", "directory writes", "mesh"}

// conclude says, for each mailstore whose accounts were looked at, whether its replicas
// could be promoted now, by what this and other subjects found from the same node.
func conclude(_ checks.Scope, findings []checks.Finding, clusters []checks.Cluster) []checks.Finding {
	var out []checks.Finding
	for _, f := range findings {
		if f.Check == accounts && f.Status != checks.Skip {
			out = append(out, promotion{f, findings, clusters}.judge())
		}
	}
	return out
}

// A promotion is one that might be needed.
type promotion struct {
	accounts checks.Finding // of the mailstore that would be lost
	findings []checks.Finding
	clusters []checks.Cluster
}

func (p promotion) judge() checks.Finding {
	at, basis := p.accounts.Target, checks.Inferred(p.accounts.Vantage)
	var stopped, unseen, works []string
	for _, c := range p.clusters {
		if c.Vantage != p.accounts.Vantage && c.Vantage != "" || !slices.Contains(needed, c.Service) || len(c.Members) == 0 {
			continue
		}
		switch cluster.Survives(c, 0) {
		case cluster.No:
			stopped = append(stopped, c.Service)
		case cluster.Unknown:
			unseen = append(unseen, c.Service)
		default:
			works = append(works, c.Service)
		}
	}
	because := p.because()
	switch {
	case len(stopped) > 0:
		return promotable.Fail(basis, at, "no account of %s can be promoted now: stopped: %s", at, strings.Join(stopped, ", ")).CausedBy(because...).AsOutage()
	case p.accounts.Status == checks.Fail:
		return promotable.Fail(basis, at, "the accounts of %s cannot all be promoted now: %s", at, p.accounts.Message).CausedBy(accounts.Ref(at))
	case p.any(checks.Fail):
		return promotable.Fail(basis, at, "no account of %s can be promoted now: a prerequisite has failed", at).CausedBy(because...)
	case len(unseen) > 0 || p.any(checks.Unknown):
		return promotable.Unknown(basis, at, "could not check whether the accounts of %s can be promoted: some prerequisites were not checked", at).
			WithEvidence("not seen", "%s", strings.Join(unseen, "\n")).CausedBy(because...)
	}
	return promotable.Pass(basis, at, "the accounts of %s can be promoted: %s", at, p.accounts.Message).WithEvidence("works", "%s", strings.Join(works, "\n"))
}

// others are the findings that a promotion rests on besides the clusters: of the licence,
// the object storage, and the service here, unless this is the mailstore that would be lost.
// Of the other mailstores their replicas say whether they are available.
func (p promotion) others() []checks.Finding {
	return xslices.Filter(p.findings, func(f checks.Finding) bool {
		rests := f.Check == licensed || f.Check.ID == checks.S3CarbonioID || f.Check == accounts || f.Check == service && f.Target != p.accounts.Target
		return rests && f.Vantage == p.accounts.Vantage
	})
}

func (p promotion) any(s checks.Status) bool {
	return slices.ContainsFunc(p.others(), func(f checks.Finding) bool { return f.Status == s })
}

// because names the findings that explain why nothing can be promoted.
func (p promotion) because() []checks.FindingRef {
	var out []checks.FindingRef
	for _, f := range append(p.others(), xslices.Filter(p.findings, func(f checks.Finding) bool { return f.Check.Clusters })...) {
		if f.Status == checks.Fail {
			out = append(out, f.Check.Ref(f.Target))
		}
	}
	return out
}
