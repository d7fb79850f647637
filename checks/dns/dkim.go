package dns

import (
	"cmp"
	"context"
	"crypto/ed25519"
	"crypto/rsa"
	"crypto/x509"
	"encoding/base64"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"golang.org/x/net/publicsuffix"

	"carbonio-check/checks"
	"carbonio-check/checks/fix"
	"carbonio-check/internal/model/address"
	"carbonio-check/internal/model/headline"
	"carbonio-check/internal/probe/provisioning"
	"carbonio-check/internal/x/lazyregexp"
	"carbonio-check/platform"
)

// dkimKeyToolPath is Carbonio's program that creates and replaces DKIM keys.
const dkimKeyToolPath = "/opt/zextras/libexec/zmdkimkeyutil"

// dkimQueryTimeFraction is the part of the probe's time that the name servers get. It is about the ten seconds that
// the C library waits for one server (resolv.conf(5)).
const dkimQueryTimeFraction = 1.0 / 3

// dkimParams names the mail domain whose DKIM key is probed.
type dkimParams struct {
	Domain string `json:"domain"`
	// Selector is the value of the setting dkim_selector. If it is empty, the selector is read from LDAP.
	Selector string `json:"selector,omitempty"`
}

// dkimData describes the key that signs the domain's mail, and the DNS record that publishes it.
type dkimData struct {
	Selector string `json:"selector,omitempty"`
	// Domain is the signing domain, which is the d= tag of the signatures.
	Domain string `json:"domain,omitempty"`
	// PublicKey is the key stored in LDAP, which must equal the p= tag of the DNS record.
	PublicKey string `json:"key,omitempty"`
	// FromSetting is set if the selector came from the setting dkim_selector and not from LDAP.
	FromSetting bool `json:"set,omitempty"`
	// Answers maps each name server to its answer to the query for the key's TXT record.
	Answers map[string]dnsAnswer `json:"answers,omitempty"`
}

// recordName returns the DNS name of the key's TXT record (RFC 6376 §3.6.2.1).
func (d dkimData) recordName() string { return d.Selector + "._domainkey." + d.Domain }

func dkimTargets(scope checks.Scope, _ checks.Host) ([]checks.Target[dkimParams], error) {
	domain, ok := mailDomainIfMTA(scope)
	if !ok {
		return nil, nil
	}

	params := dkimParams{Domain: domain, Selector: dkimSelectorSetting.Value(scope)}
	return []checks.Target[dkimParams]{{Name: domain, Node: scope.Self().Node, Ask: params}}, nil
}

// observeDKIM reads the domain's public key from LDAP, and queries every name server for its record.
// It never reads the private key.
func observeDKIM(ctx context.Context, host checks.Host, target checks.Target[dkimParams]) (dkimData, error) {
	params := target.Ask
	data := dkimData{Selector: params.Selector, Domain: params.Domain, FromSetting: params.Selector != ""}
	if !data.FromSetting {
		var err error
		if data, err = readDKIMKey(ctx, host, params.Domain); err != nil || data.Selector == "" {
			return data, err
		}
	}

	conf, err := readResolvConf(host)
	if err != nil {
		return data, err
	}

	ctx, cancel := checks.WithTimeFraction(ctx, dkimQueryTimeFraction)
	defer cancel()

	data.Answers = map[string]dnsAnswer{}
	questions := []dnsQuestion{{"TXT", data.recordName()}}
	newFollowUps := func() followUpFunc { return noFollowUps }
	for result := range queryEachServer(ctx, host.Network, conf.serversBehindStub(), questions, newFollowUps) {
		if result.err != nil {
			return data, result.err
		}
		data.Answers[result.server] = result.answers[0]
	}
	return data, nil
}

var quotedStringPattern = lazyregexp.New(`"([^"]*)"`)

// maxDKIMKeyLength limits the base64 form of a DKIM public key, in characters.
const maxDKIMKeyLength = 4096

// readDKIMKey returns the domain's DKIM attributes in LDAP. The selector is empty if the domain has no key.
func readDKIMKey(ctx context.Context, host checks.Host, name string) (dkimData, error) {
	snapshot, err := provisioning.Read(ctx, host)
	if err != nil {
		return dkimData{}, err
	}
	domain, exists := snapshot.Domain(name)
	if !exists {
		return dkimData{}, fmt.Errorf("LDAP has no domain %s", name)
	}

	data := dkimData{
		Selector:  domain.Value(provisioning.DKIMSelector),
		Domain:    cmp.Or(domain.Value(provisioning.DKIMDomain), name),
		PublicKey: parseZoneFileKey(domain.Value(provisioning.DKIMPublicKey)),
	}
	if len(data.Selector)+len(data.Domain) > maxDomainLength || len(data.PublicKey) > maxDKIMKeyLength {
		return dkimData{}, errors.New("the DKIM key in LDAP is too long")
	}
	return data, nil
}

// parseZoneFileKey returns the public key in a record of a zone file, which splits it into several quoted strings.
func parseZoneFileKey(zoneRecord string) string {
	var record strings.Builder
	for _, quoted := range quotedStringPattern.FindAllStringSubmatch(zoneRecord, -1) {
		record.WriteString(quoted[1])
	}
	return parseTagList(record.String())["p"]
}

// parseTagList returns the tags of a DKIM or DMARC record, with all white space removed from the values (RFC 6376 §3.2).
func parseTagList(record string) map[string]string {
	tags := map[string]string{}
	for tag := range strings.SplitSeq(record, ";") {
		if key, value, ok := strings.Cut(tag, "="); ok {
			tags[strings.TrimSpace(key)] = strings.Join(strings.Fields(value), "")
		}
	}
	return tags
}

const undecodableKeyMessage = "has a key that cannot be decoded"

// findDKIMProblem returns the first problem of a DKIM key record, or "" if there is none.
// signingKey is the public key that the record must hold, or "" if that is not known.
func findDKIMProblem(record, signingKey string) string {
	tags := parseTagList(record)
	version, hasVersion := tags["v"]
	publishedKey, hasKey := tags["p"]
	keyBytes, decodeErr := base64.StdEncoding.DecodeString(publishedKey)
	services := strings.Split(tags["s"], ":")
	coversMail := tags["s"] == "" || slices.Contains(services, "*") || slices.Contains(services, "email")

	switch {
	case hasVersion && (version != "DKIM1" || !strings.HasPrefix(strings.TrimSpace(record), "v")):
		return "does not begin with v=DKIM1"
	case !hasKey:
		return "has no key because the p= tag is missing"
	case publishedKey == "":
		return "revokes the key because the p= tag is empty"
	case decodeErr != nil:
		return undecodableKeyMessage
	case signingKey != "" && publishedKey != signingKey:
		return "contains a different key from the one that signs the mail"
	case slices.Contains(strings.Split(tags["t"], ":"), "y"):
		return "is in test mode (t=y), so receivers treat the mail as unsigned"
	case !coversMail:
		return "is not valid for mail: s=" + checks.TruncateErrorDetail(tags["s"])
	}

	switch keyType := tags["k"]; keyType {
	case "", "rsa":
		return findRSAKeyProblem(keyBytes)
	case "ed25519":
		if len(keyBytes) != ed25519.PublicKeySize {
			return undecodableKeyMessage
		}
		return ""
	default:
		return "has an unknown key type: k=" + checks.TruncateErrorDetail(keyType)
	}
}

// minRSAKeyBits is the size of the shortest DKIM key that receivers may accept (RFC 8301 §3.2).
const minRSAKeyBits = 1024

// findRSAKeyProblem returns the problem of an RSA public key in PKIX or PKCS #1 form, or "" if there is none.
func findRSAKeyProblem(der []byte) string {
	parsed, err := x509.ParsePKIXPublicKey(der)
	if err != nil {
		parsed, err = x509.ParsePKCS1PublicKey(der)
	}

	key, isRSA := parsed.(*rsa.PublicKey)
	if err != nil || !isRSA {
		return undecodableKeyMessage
	}
	if key.N.BitLen() < minRSAKeyBits {
		return fmt.Sprintf("has a %d-bit key, but receivers require at least %d bits", key.N.BitLen(), minRSAKeyBits)
	}
	return ""
}

// judgeDKIMWithoutDomain returns a finding for each installed MTA if the mail domain cannot be looked up.
// The probe has no target then.
func judgeDKIMWithoutDomain(scope checks.Scope, setup mailSetup) []checks.Finding {
	if setup.publicDomain() != "" {
		return nil
	}

	report := dkimCheck.Skip
	reason := setup.explainMissingDomain()
	if opaque := setup.explainUnevaluatedDomain(); opaque != "" {
		report, reason = dkimCheck.Unknown, opaque
	}

	var findings []checks.Finding
	for _, vantage := range scope.Vantages {
		if vantage.Phase == checks.Health && scope.Node(vantage.Node).Has(platform.ComponentMTA) {
			findings = append(findings, report(checks.Unobserved(vantage.Node), "", "%s", reason))
		}
	}
	return findings
}

// judgeDKIM judges the DKIM key of the mail domain as one MTA observed it.
// strictAlignment is set if the domain's DMARC record requires signatures with exactly the domain's name.
func judgeDKIM(result dkimResult, strictAlignment bool) checks.Finding {
	data, ok := result.Data()
	domain := result.Target.Ask.Domain

	switch {
	case !ok || result.ProbeError() != checks.ProbeError{}:
		return dkimCheck.UnknownFromProbe(result, domain).CausedBy(address.LDAP(result.Vantage))

	case data.Selector == "":
		createKey := checks.Fixf("Create a DKIM key, and publish the TXT record that this command prints in DNS.").
			RunHere("%s", fix.AsZextras("%s -a -d %s", dkimKeyToolPath, domain))
		finding := dkimCheck.Warn(result, domain, "%s has no DKIM key, so its mail is not signed", domain).
			WithRemedy(createKey)
		return headline.Mark(finding, "a domain's mail has no DKIM signature", "mail is now signed with DKIM")

	case !isDKIMAligned(data.Domain, domain, strictAlignment):
		replaceKey := checks.Fixf("To replace the key, run this command without the leading #, and immediately "+
			"publish the TXT record that it prints. The command discards the current key, so receivers cannot verify "+
			"signatures until they see the new record.").
			RunHere("# %s", fix.AsZextras("%s -u -d %s", dkimKeyToolPath, domain))
		finding := dkimCheck.Warn(result, domain,
			"mail from %s is signed with the domain %s, so DMARC ignores the signature",
			domain, checks.TruncateErrorDetail(data.Domain)).
			Want("d=%s", domain).
			WithRemedy(replaceKey)
		return headline.Mark(finding, "DKIM signs with another domain", "DKIM now signs with the sender's domain")
	}
	return judgeDKIMRecord(result, domain, data)
}

// judgeDKIMRecord judges the TXT record that publishes the DKIM key. It goes through the name servers, sorted by
// address, and uses the first answer that holds records or states that there are none.
func judgeDKIMRecord(result dkimResult, domain string, data dkimData) checks.Finding {
	name := checks.TruncateErrorDetail(data.recordName())
	showRecord := checks.Fixf("On the DNS server, publish the record that this command prints, and remove any other "+
		"record with that name.").
		InspectHere("%s", fix.AsZextras("carbonio prov -l gd %s DKIMPublicKey", domain))
	if data.FromSetting {
		showRecord = checks.Fixf("On the DNS server, publish the DKIM public key as the only TXT record of %s.",
			data.recordName()).Then(verifyRemedy("TXT", data.recordName()))
	}

	lastFailure := ""
	for _, server := range slices.Sorted(maps.Keys(data.Answers)) {
		answer := data.Answers[server]
		switch {
		case !answer.isConclusive():
			lastFailure = answer.describeFrom(server)
			continue
		case len(answer.Values) == 0:
			finding := dkimCheck.Warn(result, domain, "%s has no TXT record, so receivers cannot verify DKIM signatures", name).
				Got("%s", answer.describeFrom(server)).
				WithRemedy(showRecord)
			return headline.Mark(finding, "the DKIM record is missing from DNS", "the DKIM record is now in DNS")
		case len(answer.Values) > 1:
			return dkimCheck.Warn(result, domain,
				"%s has %d TXT records, so receivers may use the wrong one", name, len(answer.Values)).
				Got("%s", answer.describe()).
				WithRemedy(showRecord)
		}

		if problem := findDKIMProblem(answer.Values[0], data.PublicKey); problem != "" {
			return dkimCheck.Warn(result, domain, "the DKIM record %s %s", name, problem).
				Got("%s", answer.Values[0]).
				WithRemedy(showRecord)
		}
		return dkimCheck.Pass(result, domain, "the DKIM key %s for %s is published in DNS",
			checks.TruncateErrorDetail(data.Selector), domain)
	}

	return dkimCheck.Unknown(result, domain, "the DKIM record %s could not be looked up", name).
		Got("%s", lastFailure).
		CausedBy(checks.ResolversRef(result.Vantage))
}

// isDKIMAligned reports whether DMARC accepts a signature of signingDomain for mail from fromDomain (RFC 7489 §3.1.1).
// Without strict alignment, the two only need the same organizational domain.
func isDKIMAligned(signingDomain, fromDomain string, strict bool) bool {
	signingDomain = strings.ToLower(signingDomain)
	fromDomain = strings.ToLower(fromDomain)
	if signingDomain == fromDomain {
		return true
	}

	signingOrg, err := publicsuffix.EffectiveTLDPlusOne(signingDomain)
	// The error is ignored. It occurs for a public suffix such as "co.uk", and the empty result then matches no domain.
	fromOrg, _ := publicsuffix.EffectiveTLDPlusOne(fromDomain)
	return !strict && err == nil && signingOrg == fromOrg
}
