package dns

import (
	"context"
	"crypto/ed25519"
	"crypto/rsa"
	"crypto/x509"
	"encoding/base64"
	"errors"
	"fmt"
	"net"
	"regexp"
	"slices"
	"strings"
	"time"

	"golang.org/x/net/publicsuffix"

	"carbonio-check/checks"
	"carbonio-check/checks/carbonio"
	"carbonio-check/internal/xslices"
	"carbonio-check/platform"
)

// A signing is how the domain's mail is signed, and what DNS has of the key.
type signing struct {
	Selector string `json:"selector,omitempty"`
	Domain   string `json:"domain,omitempty"` // the d= of the signatures
	Key      string `json:"key,omitempty"`    // the public key in the directory, the p= of its record
	Set      bool   `json:"set,omitempty"`    // the selector is the configuration's
	// Answers are what each server says of the key's record, by server.
	Answers map[string]answer `json:"answers,omitempty"`
}

// A signer is the mail domain, and what the configuration says of its key.
type signer struct {
	Domain   string `json:"domain"`
	Selector string `json:"selector,omitempty"`
}

// prov is a JVM, which takes seconds to start.
const signingTimeout = 30 * time.Second

func signers(scope checks.Scope, _ checks.Host) ([]checks.Target[signer], error) {
	self := scope.Self()
	domain, problem := mailDomain(scope.Topology)
	if problem != "" || self.Phase != checks.Health || !scope.Node(self.Node).Has(platform.MTA) {
		return nil, nil
	}
	return []checks.Target[signer]{{Name: domain, Node: self.Node, Ask: signer{domain, dkimSelector.Value(scope)}}}, nil
}

// observeSigning asks the directory for the key, without its private part, and every
// server for its record.
func observeSigning(ctx context.Context, host checks.Host, t checks.Target[signer]) (signing, error) {
	seen := signing{Selector: t.Ask.Selector, Domain: t.Ask.Domain, Set: t.Ask.Selector != ""}
	if !seen.Set {
		text, err := carbonio.Run(ctx, host, "prov", "-l", "gd", t.Ask.Domain, "DKIMSelector", "DKIMDomain", "DKIMPublicKey")
		if err != nil {
			return signing{}, err
		}
		if seen, err = parseSigning(text, t.Ask.Domain); err != nil || seen.Selector == "" {
			return seen, err
		}
	}
	conf, err := readResolvConf(host)
	if err != nil {
		return seen, err
	}
	seen.Answers = map[string]answer{}
	for i, server := range conf.asked() {
		part, cancel := checks.WithTimeFraction(ctx, 1/float64(maxServers-i))
		answers, err := ask(part, host.Network, net.JoinHostPort(server, "53"), []question{{"TXT", seen.record()}}, func(answer) []question { return nil })
		cancel()
		if err != nil {
			return seen, err
		}
		seen.Answers[server] = answers[0]
	}
	return seen, nil
}

// record is the name of the key's record (RFC 6376 §3.6.2.1).
func (s signing) record() string { return s.Selector + "._domainkey." + s.Domain }

var (
	signingValue = regexp.MustCompile(`(?m)^(DKIMSelector|DKIMDomain):[ \t]*(\S+)[ \t]*$`)
	signingKey   = regexp.MustCompile(`(?s)\nDKIMPublicKey:(.*?)(?:\n[A-Za-z]+:|\n\n|$)`)
	quoted       = regexp.MustCompile(`"([^"]*)"`)
)

// parseSigning reads what carbonio prov gd prints. The public key is the record of a
// zone file, in several quoted parts.
func parseSigning(text, domain string) (signing, error) {
	if !strings.Contains("\n"+text, "\n# name ") {
		return signing{}, errors.New("carbonio prov gd printed no domain")
	}
	s := signing{Domain: domain}
	for _, m := range signingValue.FindAllStringSubmatch(text, -1) {
		if value := m[2]; m[1] == "DKIMSelector" {
			s.Selector = value
		} else {
			s.Domain = value
		}
	}
	if m := signingKey.FindStringSubmatch("\n" + text); m != nil {
		var record strings.Builder
		for _, part := range quoted.FindAllStringSubmatch(m[1], -1) {
			record.WriteString(part[1])
		}
		s.Key = dkimTags(record.String())["p"]
	}
	if len(s.Selector)+len(s.Domain) > maxName || len(s.Key) > 4096 {
		return signing{}, errors.New("carbonio prov gd printed a key that is too long")
	}
	return s, nil
}

// dkimTags are the tags of a record, without blanks in their values (RFC 6376 §3.2).
func dkimTags(record string) map[string]string {
	tags := map[string]string{}
	for tag := range strings.SplitSeq(record, ";") {
		if key, value, ok := strings.Cut(tag, "="); ok {
			tags[strings.TrimSpace(key)] = strings.Join(strings.Fields(value), "")
		}
	}
	return tags
}

// minRSA is the shortest key that receivers may accept, in bits (RFC 8301 §3.2).
const minRSA = 1024

// dkimProblem says what is wrong with a key's record; empty when nothing is.
func dkimProblem(record, key string) string {
	tags := dkimTags(record)
	version, versioned := tags["v"]
	p, has := tags["p"]
	kind := tags["k"]
	der, err := base64.StdEncoding.DecodeString(p)
	switch {
	case versioned && (version != "DKIM1" || !strings.HasPrefix(strings.TrimSpace(record), "v")):
		return "does not begin with v=DKIM1"
	case !has:
		return "has no key: p= is missing"
	case p == "":
		return "revokes the key: p= is empty"
	case err != nil:
		return "has a key that cannot be decoded"
	case key != "" && p != key:
		return "has a different key than the one that mail is signed with"
	case slices.Contains(strings.Split(tags["t"], ":"), "y"):
		return "says that the key is only being tested (t=y): receivers treat the mail as unsigned"
	case tags["s"] != "" && !slices.ContainsFunc(strings.Split(tags["s"], ":"), func(s string) bool { return s == "*" || s == "email" }):
		return "is not for mail: s=" + checks.TruncateDetail(tags["s"])
	case kind == "ed25519":
		if len(der) != ed25519.PublicKeySize {
			return "has a key that cannot be decoded"
		}
	case kind == "" || kind == "rsa":
		return rsaProblem(der)
	default:
		return "has a key of a kind that receivers do not know: k=" + checks.TruncateDetail(kind)
	}
	return ""
}

func rsaProblem(der []byte) string {
	key, err := x509.ParsePKIXPublicKey(der)
	public, ok := key.(*rsa.PublicKey)
	if pkcs1, pkcs1Err := x509.ParsePKCS1PublicKey(der); err != nil && pkcs1Err == nil {
		public, ok = pkcs1, true
	}
	switch {
	case !ok:
		return "has a key that cannot be decoded"
	case public.N.BitLen() < minRSA:
		return fmt.Sprintf("has a key of %d bits, and receivers want at least %d", public.N.BitLen(), minRSA)
	}
	return ""
}

// judgeSigning judges the key of the mail domain as one MTA sees it. strict says
// whether the DMARC record of the domain wants exactly its name in the signatures.
func judgeSigning(s checks.ProbeResult[signer, signing], strict bool) checks.Finding {
	seen, got := s.Data()
	domain := s.Target.Ask.Domain
	show := checks.RunHere(fmt.Sprintf("su - zextras -c 'carbonio prov gd %s DKIMPublicKey'   # on the DNS server, this record", domain)).Repeatable()
	if seen.Set {
		show = checks.Run("dig +short TXT " + seen.record()).Repeatable()
	}
	switch {
	case !got || s.ProbeError() != checks.ProbeError{}:
		return dkim.UnknownFromProbe(s, domain)
	case seen.Selector == "":
		return dkim.Warn(s, domain, "no DKIM key is set up for %s: its mail is not signed", domain).
			WithRemedy(checks.RunHere(fmt.Sprintf("su - zextras -c '/opt/zextras/libexec/zmdkimkeyutil -a -d %s'   # then add the TXT record that it prints, on the DNS server", domain)))
	case !aligned(seen.Domain, domain, strict):
		return dkim.Warn(s, domain, "mail of %s is signed for %s, which DMARC does not count", domain, checks.TruncateDetail(seen.Domain)).Want("d=%s", domain).
			WithRemedy(checks.RunHere(fmt.Sprintf("su - zextras -c 'carbonio prov gd %s DKIMSelector | grep -qxF \"DKIMSelector: %s\" && /opt/zextras/libexec/zmdkimkeyutil -u -d %[1]s'   # then add the TXT record that it prints, on the DNS server", domain, seen.Selector)), seen.Selector)
	}
	var servers []string
	for server := range seen.Answers {
		servers = append(servers, server)
	}
	name, unseen := checks.TruncateDetail(seen.record()), ""
	for _, server := range distinct(servers) {
		a := seen.Answers[server]
		switch {
		case !a.useful():
			unseen = server + ": " + a.text()
			continue
		case len(a.Values) == 0:
			return dkim.Warn(s, domain, "%s has no TXT record: receivers cannot verify the signatures", name).Got("%s: %s", server, a.text()).WithRemedy(show)
		case len(a.Values) > 1:
			return dkim.Warn(s, domain, "%s has %d TXT records: receivers may use any of them", name, len(a.Values)).Got("%s", a.text()).WithRemedy(show)
		}
		if problem := dkimProblem(a.Values[0], seen.Key); problem != "" {
			return dkim.Warn(s, domain, "the record of %s %s", name, problem).Got("%s", a.Values[0]).WithRemedy(show)
		}
		unseen = "" // one good answer is enough
		break
	}
	if unseen != "" || len(servers) == 0 {
		return dkim.Unknown(s, domain, "the record of %s could not be looked up", name).Got("%s", unseen).CausedBy(checks.ResolversRef(s.Vantage))
	}
	return dkim.Pass(s, domain, "the key %s of %s is in DNS", checks.TruncateDetail(seen.Selector), domain)
}

// aligned says whether DMARC counts a signature of the domain d for mail from domain
// (RFC 7489 §3.1.1): relaxed, both are of one organisation.
func aligned(d, domain string, strict bool) bool {
	d, domain = strings.ToLower(d), strings.ToLower(domain)
	signs, err := publicsuffix.EffectiveTLDPlusOne(d)
	sends, _ := publicsuffix.EffectiveTLDPlusOne(domain) // empty for a public suffix
	return d == domain || !strict && err == nil && signs == sends
}

// strictDKIM says whether the DMARC record that the vantage sees has adkim=s.
func (v view) strictDKIM(domain string) bool {
	for _, name := range dmarcNames(domain) {
		replies, _ := v.replies("TXT", name)
		for _, r := range replies {
			for _, text := range xslices.Filter(r.Values, dmarcRecord.version.MatchString) {
				return strings.EqualFold(dkimTags(text)["adkim"], "s")
			}
		}
	}
	return false
}
