package releasesig

import (
	"slices"
	"strings"

	"carbonio-check/internal/x/lazyregexp"
)

// A Policy holds the rules in which apt is stricter than dnf. The zero value is dnf's policy, which needs one good
// signature (lr_gpg_check_signature_fd in librepo). apt's rules are in its methods/gpgv.cc.
type Policy struct {
	// RejectsMismatch is set if a signature that does not match the file outweighs a good one.
	RejectsMismatch    bool
	RejectsWeakDigests bool
	// Fingerprints limits the accepted keys, unless it is empty. A fingerprint with "!" excludes the key's subkeys.
	Fingerprints []string
}

// A signature is what gpgv reports about one of a file's signatures.
type signature struct {
	fault                                  Fault
	keyID, fingerprint, primaryFingerprint string
	digest                                 string
}

// faultByKeyword has the status keywords of which gpgv prints one for each signature (doc/DETAILS of GnuPG).
// NO_PUBKEY stands in for ERRSIG, whose other reasons may be limits of this way of running gpgv.
var faultByKeyword = map[string]Fault{
	"GOODSIG":   "",
	"BADSIG":    Mismatch,
	"EXPKEYSIG": ExpiredKey,
	"REVKEYSIG": RevokedKey,
	"EXPSIG":    ExpiredSignature,
	"NO_PUBKEY": UnknownKey,
}

// faultsByPrecedence starts with the fault that best explains a rejection.
var faultsByPrecedence = []Fault{Mismatch, RevokedKey, ExpiredKey, ExpiredSignature, WeakDigest, UnknownKey}

// weakDigests are the numbers of MD5, SHA-1 and RIPEMD-160 (RFC 9580 §9.5).
var weakDigests = []string{"1", "2", "3"}

// keyPattern matches a key ID or a fingerprint.
var keyPattern = lazyregexp.New(`^[0-9A-F]{16,64}$`)

// Evaluate returns the verdict on the output of "gpgv --status-fd", or nil if the output allows none.
// The exit status of gpgv is no verdict, because it is 0 for an expired key, and not 0 if one of several keys is unknown.
func (p Policy) Evaluate(status string) *Result {
	signatures, keywords := parseStatus(status)
	for i := range signatures {
		signatures[i].fault = p.faultOf(signatures[i])
	}

	find := func(fault Fault) *Result {
		i := slices.IndexFunc(signatures, func(s signature) bool { return s.fault == fault })
		if i < 0 {
			return nil
		}
		return &Result{Fault: fault, KeyID: signatures[i].keyID, Fingerprint: signatures[i].primaryFingerprint}
	}

	if good := find(""); good != nil && (!p.RejectsMismatch || find(Mismatch) == nil) {
		return good
	}
	if keywords["ERRSIG"] > keywords["NO_PUBKEY"] {
		return nil
	}
	for _, fault := range faultsByPrecedence {
		if result := find(fault); result != nil {
			return result
		}
	}
	if keywords["NODATA"] > 0 {
		return &Result{Fault: Malformed}
	}
	return nil
}

// faultOf returns the fault of a signature under the policy.
func (p Policy) faultOf(s signature) Fault {
	isAllowed := len(p.Fingerprints) == 0 || slices.ContainsFunc(p.Fingerprints, func(allowed string) bool {
		allowed = strings.ToUpper(allowed)
		return allowed == s.primaryFingerprint || strings.TrimSuffix(allowed, "!") == s.fingerprint
	})

	switch {
	case s.fault != "":
		return s.fault
	case p.RejectsWeakDigests && slices.Contains(weakDigests, s.digest):
		return WeakDigest
	case !isAllowed:
		return UnknownKey
	}
	return ""
}

// parseStatus returns the signatures in gpgv's status lines, and how often each keyword occurs.
func parseStatus(status string) (signatures []signature, keywords map[string]int) {
	// These are the positions in a line VALIDSIG, which follows the signature's own line.
	const digestField, primaryField = 9, 11

	keywords = map[string]int{}
	for line := range strings.Lines(status) {
		fields := strings.Fields(line)
		if len(fields) < 3 || fields[0] != "[GNUPG:]" {
			continue
		}
		keyword, key := fields[1], fields[2]
		keywords[keyword]++

		fault, isSignature := faultByKeyword[keyword]
		switch {
		case isSignature && keyPattern.MatchString(key):
			signatures = append(signatures, signature{fault: fault, keyID: key})

		case keyword == "VALIDSIG" && len(signatures) > 0 && len(fields) > primaryField && keyPattern.MatchString(fields[primaryField]):
			last := &signatures[len(signatures)-1]
			last.fingerprint = key
			last.digest = fields[digestField]
			last.primaryFingerprint = fields[primaryField]
		}
	}
	return signatures, keywords
}
