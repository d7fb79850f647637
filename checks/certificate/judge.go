package certificate

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"carbonio-check/checks"
	"carbonio-check/checks/peer"
)

// What is deployed is a certificate in files; what is presented, that of a port.
type (
	deployed  = checks.ProbeResult[pair, bundle]
	presented = checks.ProbeResult[port, answer]
)

func judge(scope checks.Scope, seen checks.Observations) ([]checks.Finding, []checks.Cluster) {
	var out []checks.Finding
	of, signers := map[string][]deployed{}, signersOf(seen)
	for s := range files.Results(seen) {
		of[s.Vantage] = append(of[s.Vantage], s)
		out = append(out, judgeFiles(scope, s, signers)...)
	}
	for s := range ports.Results(seen) {
		out = append(out, judgePort(scope, s, of[s.Vantage])...)
	}
	for _, v := range scope.Vantages {
		for _, c := range []*checks.Check{key, chain, names} { // every node has the others
			if len(of[v.Node]) > 0 && !slices.ContainsFunc(out, func(f checks.Finding) bool { return f.Check == c && f.Vantage == v.Node }) {
				out = append(out, c.Skip(checks.Unobserved(v.Node), v.Node, "this check applies to no certificate on this node"))
			}
		}
	}
	return out, nil
}

// signersOf are the issuers of all certificates of services that were seen.
func signersOf(seen checks.Observations) map[string]bool {
	out := map[string]bool{}
	for s := range files.Results(seen) {
		if b, _ := s.Data(); b.Leaf != nil && s.Target.Ask.Use != authority {
			out[b.Leaf.Issuer] = true
		}
	}
	for s := range ports.Results(seen) {
		if a, _ := s.Data(); a.Leaf != nil {
			out[a.Leaf.Issuer] = true
		}
	}
	return out
}

// judgeFiles judges a certificate by its files.
func judgeFiles(scope checks.Scope, s deployed, signers map[string]bool) []checks.Finding {
	name, p := s.Target.Name, s.Target.Ask
	judged := []*checks.Check{format, expiry, strength}
	if p.Use != authority && p.Use != mesh {
		judged = append(judged, key, chain)
	}
	if p.Use == deployment {
		judged = append(judged, names)
	}
	b, got := s.Data()
	var out []checks.Finding
	for _, c := range judged {
		switch {
		case !got:
			out = append(out, c.UnknownFromProbe(s, name))
		case c == format:
			out = append(out, judgeFormats(s, b)...)
		case b.Leaf == nil:
			out = append(out, c.Unknown(s, name, "%s cannot be read", name))
		case c == expiry && p.Use == authority:
			out = append(out, judgeAuthority(scope, s, dated{*b.Leaf, name, p.Use, s.At}, signers[b.Leaf.Subject]))
		case c == expiry && b.Detour != nil && b.Leaf.Ending != "":
			out = append(out, judgeExpiry(scope, s, dated{*b.Leaf, name, p.Use, s.At}).CausedBy(chain.Ref(name)))
		case c == expiry:
			out = append(out, judgeExpiry(scope, s, dated{*b.Leaf, name, p.Use, s.At}))
		case c == strength:
			out = append(out, judgeStrength(s, b))
		case c == key:
			out = append(out, judgeKey(s, b))
		case c == chain:
			out = append(out, judgeChain(s, b))
		case c == names:
			out = append(out, judgeNames(scope, s, name, &b.Leaf.Certificate))
		}
	}
	return out
}

func judgeKey(s deployed, b bundle) checks.Finding {
	name, file := s.Target.Name, s.Target.Ask.Key
	switch {
	case file == "":
		return key.Skip(s, name, "no private key is given for %s", name)
	case b.Barrier != nil && (b.Owner == 1 || b.NoKey.Code == checks.CodePermissionDenied):
		return judgeBarrier(s, *b.Barrier)
	case b.NoKey != checks.ProbeError{}:
		return key.Unknown(s, name, "could not read the private key: %s", b.NoKey)
	case b.Key == encrypted:
		return key.Fail(s, name, "the private key %s has a passphrase", file).
			WithRemedy(checks.RunHere(converted(file, privateKind, "openssl pkey -in")), file)
	case b.Key == unread:
		return key.Unknown(s, name, "the private key %s is damaged, or of a type that carbonio-check cannot read", file).
			WithRemedy(checks.RunHere("openssl pkey -check -noout -in "+file).Repeatable(), file)
	case b.Key != asPEM:
		return key.Unknown(s, name, "the private key %s cannot be read", file).CausedBy(format.Ref(file))
	case b.Owner == 1:
		return key.Pass(s, name, "%s belongs to %s", file, name)
	case b.Owner > 1:
		return key.Fail(s, name, "the private key belongs to certificate %d of %s, but services use the first", b.Owner, name).
			WithRemedy(checks.RunHere("grep -c BEGIN "+name+"     # put the certificate of the server before those of its CAs").Repeatable(), name)
	}
	return key.Fail(s, name, "%s does not belong to %s", file, name).
		WithRemedy(checks.RunHere(fmt.Sprintf("openssl x509 -noout -pubkey -in %s | openssl sha256     # find the key that gives the same:\nopenssl pkey -pubout -in %s | openssl sha256", name, file)).Repeatable(), name, file)
}

// judgeBarrier judges a file that its reader may not read. One that is to be deployed may yet be
// copied to where it can.
func judgeBarrier(s deployed, b barrier) checks.Finding {
	name, u := s.Target.Name, s.Target.Ask.Use
	f := key.Fail(s, name, "the user zextras cannot read %s, so %s will fail at its next start", b.File, readers[u])
	if u == deployment {
		f = key.Warn(s, name, "the user zextras cannot read %s, so %s cannot deploy it from there", b.File, readers[u])
	}
	f = f.Got("%s", fmt.Sprintf("%s %s %s", b.Mode, b.Owner, b.At))
	if b.Mode.IsDir() && !strings.HasPrefix(b.At, "/opt/zextras/") {
		return f.WithRemedy(checks.Advise("copy the files to a folder that the user zextras may enter"))
	}
	return f.WithRemedy(checks.RunHere("chown zextras:zextras "+b.At+" && chmod u+rX "+b.At), b.At)
}

func judgeChain(s deployed, b bundle) checks.Finding {
	name, p := s.Target.Name, s.Target.Ask
	sent := name
	if p.Chain != "" {
		sent = p.Chain
	}
	switch {
	case p.Use == deployment && p.Chain == "":
		return chain.Skip(s, name, "no chain is given for %s", name)
	case b.Leaf.Untrusted != "" && p.Chain != "" && (b.Chain != asPEM || b.OfChain.Unread != ""):
		return chain.Unknown(s, name, "the chain %s cannot be read", p.Chain).CausedBy(format.Ref(p.Chain))
	case b.Detour != nil:
		return chain.Fail(s, name, "%s has a cross-signed certificate before the root of the same name: OpenSSL takes the first, and zmcertmgr refuses the chain", sent).
			Got("%s, signed by %s", b.Detour.Subject, b.Detour.Issuer).WithRemedy(checks.RunHere(without(sent, b.Detour.Tail)), sent, b.Detour.Tail)
	case b.Leaf.Untrusted != "" && b.NoCA && internal(b.Leaf.Issuer):
		return chain.Unknown(s, name, "the certificate of Carbonio's own CA cannot be read").CausedBy(format.Ref(ownCA))
	case b.Leaf.Untrusted != "" && b.Missing != "":
		return chain.Fail(s, name, "%s lacks the certificate of a CA", sent).WithEvidence("missing", "%s", b.Missing)
	case b.Leaf.Untrusted != "":
		return chain.Fail(s, name, "no client trusts %s", name).Got("%s", b.Leaf.Untrusted)
	case b.Disordered:
		return chain.Warn(s, name, "the certificates of %s are in the wrong order, and strict clients refuse them", sent).
			Want("each one followed by that of its CA")
	}
	return chain.Pass(s, name, "%s is complete up to its root", name).WithEvidence("issuer", "%s", b.Leaf.Issuer)
}

// judgeNames judges whether a certificate is for the public name.
func judgeNames(scope checks.Scope, b checks.Basis, where string, c *peer.Certificate) checks.Finding {
	public, problem := scope.Topology.Webmail()
	switch {
	case problem != "":
		return names.Skip(b, where, "%s", problem)
	case c == nil:
		return names.Unknown(b, where, "%s presented no certificate", where)
	case !c.Misnamed:
		return names.Pass(b, where, "%s is valid for %s", where, public)
	}
	return names.Fail(b, where, "the certificate of %s is not valid for %s", where, public).Got("%s", strings.Join(c.Names, ", ")).Want("%s", public).
		WithRemedy(checks.RunHere(request(public, public)), public)
}

func judgeStrength(s deployed, b bundle) checks.Finding {
	name, list := s.Target.Name, strings.Join(b.Leaf.Names, ",")
	for _, m := range b.Members {
		var f checks.Finding
		switch {
		case m.Key == "RSA" && m.Bits < 2048:
			f = strength.Fail(s, name, "current clients refuse a key in %s", name).Got("RSA, %d bits", m.Bits).Want("at least 2048 bits")
		case !m.Root && (strings.Contains(m.Signature, "SHA1") || strings.Contains(m.Signature, "MD5")):
			f = strength.Fail(s, name, "current clients refuse a signature in %s", name).Got("%s", m.Signature).Want("SHA-256 or better")
		default:
			continue
		}
		return f.WithEvidence("subject", "%s", m.Subject).WithRemedy(checks.RunHere(request(b.Leaf.Common, list)), b.Leaf.Common, list)
	}
	return strength.Pass(s, name, "%s has strong keys and signatures", name)
}

// A dated certificate is one that was seen at a time.
type dated struct {
	leaf
	name string
	use  use
	at   time.Time
}

func (c dated) String() string {
	if c.use == authority {
		return "Carbonio's own CA"
	}
	if c.Ending != "" && c.at.After(c.Until) {
		return "the CA " + c.Ending + " in the chain of " + c.name
	}
	return "the certificate of " + c.name
}

// judgeExpiry judges when a certificate ends. One that lives for less than four months is
// renewed late in its life, by certbot when a third of it is left.
func judgeExpiry(scope checks.Scope, b checks.Basis, c dated) checks.Finding {
	return judgeEnd(scope, b, c).WithMeasurement(remaining, c.Until.Sub(c.at).Truncate(time.Second).Seconds())
}

// day is a date, without its time.
func day(at time.Time) checks.Amount { return checks.Amount(at.UTC().Format(time.DateOnly)) }

func judgeEnd(scope checks.Scope, b checks.Basis, c dated) checks.Finding {
	left, date := int(c.Until.Sub(c.at).Hours()/24), day(c.Until)
	var f checks.Finding
	switch {
	case c.at.After(c.Until):
		f = expiry.Fail(b, c.name, "%s expired on %s", c, date)
	case c.at.Before(c.From):
		f = expiry.Fail(b, c.name, "%s is not valid before %s", c, checks.Amount(c.FormatValidFrom(c.at))).WithEvidence("issuer", "%s", c.Issuer)
		return f.CausedBy(checks.ClockOffsetRef(f.Vantage)).WithRemedy(checks.RunHere("date -u     # if the clock is right, wait until the certificate is valid").Repeatable())
	case left < min(failDays.Value(scope), c.Life/8):
		f = expiry.Fail(b, c.name, "%s expires in %d days, on %s", c, left, date)
	case left < min(warnDays.Value(scope), c.Life/4):
		f = expiry.Warn(b, c.name, "%s expires in %d days, on %s", c, left, date)
	default:
		return expiry.Pass(b, c.name, "%s is valid until %s", c, date)
	}
	if c.Until.Before(c.End) {
		f = f.WithEvidence("expires first", "%s", cmp.Or(c.Ending, "a CA of its chain"))
		if internal(c.Issuer) {
			f = f.CausedBy(expiry.Ref(ownCA))
		}
	}
	remedy, words := c.renewal(scope)
	return f.WithEvidence("issuer", "%s", c.Issuer).WithRemedy(remedy, words...)
}

// judgeAuthority judges Carbonio's own CA. Where commercial certificates are deployed for
// every service, nobody may need it any more.
func judgeAuthority(scope checks.Scope, b checks.Basis, c dated, signs bool) checks.Finding {
	f := judgeExpiry(scope, b, c)
	switch {
	case f.Status == checks.Pass:
	case signs:
		f.Message = checks.Textf("%s: it signs the certificates of other services, which then all stop trusting each other at once", f.Message)
		if c.at.After(c.Until) {
			f = f.AsOutage()
		}
	default:
		f.Status = checks.Warn
		f.Message = checks.Textf("%s; no certificate that was seen is signed by it", f.Message)
	}
	return f
}

// judgePort judges what a port presents by what is deployed on its node.
func judgePort(scope checks.Scope, s presented, files []deployed) []checks.Finding {
	name, p := s.Target.Name, s.Target.Ask
	a, got := s.Data()
	var out []checks.Finding
	if p.Number == 443 {
		var c *peer.Certificate
		if a.Leaf != nil {
			c = &a.Leaf.Certificate
		}
		out = append(out, judgeNames(scope, s, name, c))
	}
	switch {
	case !got:
		return append(out, served.UnknownFromProbe(s, name))
	case a.Contact.State == peer.Refused:
		return append(out, served.Skip(s, name, "nothing listens on %s", name))
	case a.Plain:
		return append(out, served.Skip(s, name, "%s offers no TLS", name))
	case a.Leaf == nil:
		return append(out, served.CouldNotCheck(s, name, "%s %s", name, a.Contact))
	case p.Use == mailbox: // for its files it has a keystore
		return append(out, judgeExpiry(scope, s, dated{*a.Leaf, name, mailbox, s.At}),
			served.Skip(s, name, "the keystore of the mailbox is not opened: what it presents is judged by %s", expiry.ID))
	}
	return append(out, judgeServed(s, a, files))
}

// judgeServed looks for what is presented among the files of the service.
func judgeServed(s presented, a answer, files []deployed) checks.Finding {
	name := s.Target.Name
	var others checks.TextLines
	unseen := false
	for _, d := range files {
		use := d.Target.Ask.Use
		if use == domain || use == renewed {
			use = proxy
		}
		if use != s.Target.Ask.Use {
			continue
		}
		b, _ := d.Data()
		switch {
		case b.Leaf == nil:
			unseen = true
		case b.Leaf.Print == a.Leaf.Print:
			return served.Pass(s, name, "%s presents %s", name, d.Target.Name)
		default:
			others = append(others, checks.Textf("%s, valid until %s", d.Target.Name, day(b.Leaf.End)))
		}
	}
	if unseen || len(others) == 0 {
		return served.Unknown(s, name, "%s presents a certificate that may be one of the files that could not be read", name)
	}
	return served.Fail(s, name, "%s presents a certificate that is no longer deployed", name).
		Got("valid until %s", day(a.Leaf.End)).Want("%s", others).
		WithRemedy(checks.RunHere(reload[s.Target.Ask.Use]))
}
