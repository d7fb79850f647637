package releasesig

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
)

// The status lines are those of gpgv 2.2.40, which exits with 0 for the expired key.
const (
	fingerprint = "9E44235C42BC262F9247F8109CEFDB5AE5F70C87"
	keyID       = "9CEFDB5AE5F70C87"

	expiredStatus = `[GNUPG:] NEWSIG
[GNUPG:] KEY_CONSIDERED 9E44235C42BC262F9247F8109CEFDB5AE5F70C87 0
[GNUPG:] KEYEXPIRED 1609502400
[GNUPG:] SIG_ID 5OFjEiNM889lcFG3A2JOKW/H5ww 2020-01-02 1577923200
[GNUPG:] KEY_CONSIDERED 9E44235C42BC262F9247F8109CEFDB5AE5F70C87 0
[GNUPG:] EXPKEYSIG 9CEFDB5AE5F70C87 vendor
[GNUPG:] VALIDSIG 9E44235C42BC262F9247F8109CEFDB5AE5F70C87 2020-01-02 1577923200 0 4 0 22 8 01 9E44235C42BC262F9247F8109CEFDB5AE5F70C87
`
	unknownStatus = `[GNUPG:] NEWSIG
[GNUPG:] ERRSIG 9CEFDB5AE5F70C87 22 8 01 1577923200 9 9E44235C42BC262F9247F8109CEFDB5AE5F70C87
[GNUPG:] NO_PUBKEY 9CEFDB5AE5F70C87
`
)

func TestEvaluate(t *testing.T) {
	withKeyword := func(keyword string) string { return strings.Replace(expiredStatus, "EXPKEYSIG", keyword, 1) }
	known := func(fault Fault) *Result { return &Result{Fault: fault, KeyID: keyID, Fingerprint: fingerprint} }

	good := withKeyword("GOODSIG")
	bad := "[GNUPG:] BADSIG " + keyID + " vendor\n"
	sha1 := strings.Replace(good, " 22 8 ", " 22 2 ", 1)
	apt := Policy{RejectsMismatch: true, RejectsWeakDigests: true}

	for name, test := range map[string]struct {
		policy Policy
		status string
		want   *Result
	}{
		"good":                  {apt, good, known("")},
		"expired":               {apt, expiredStatus, known(ExpiredKey)},
		"revoked":               {apt, withKeyword("REVKEYSIG"), known(RevokedKey)},
		"unknown":               {apt, unknownStatus, &Result{Fault: UnknownKey, KeyID: keyID}},
		"unknown and good":      {apt, unknownStatus + good, known("")},
		"unknown and expired":   {apt, unknownStatus + expiredStatus, known(ExpiredKey)},
		"good and bad, for apt": {apt, good + bad, &Result{Fault: Mismatch, KeyID: keyID}},
		"good and bad, for dnf": {Policy{}, good + bad, known("")},
		"SHA-1, for apt":        {apt, sha1, known(WeakDigest)},
		"SHA-1, for dnf":        {Policy{}, sha1, known("")},
		"allowed key":           {Policy{Fingerprints: []string{strings.ToLower(fingerprint) + "!"}}, good, known("")},
		"other key":             {Policy{Fingerprints: []string{strings.Repeat("A", 40)}}, good, known(UnknownKey)},
		"no signature":          {apt, "[GNUPG:] NODATA 1\n", &Result{Fault: Malformed}},
		"error of gpgv":         {apt, strings.Replace(unknownStatus, "NO_PUBKEY", "OTHER", 1), nil},
		"no gpgv":               {apt, "", nil},
		"keyword in a date":     {apt, "Date: [GNUPG:] GOODSIG " + keyID + "\n", nil},
	} {
		assert.Equal(t, test.want, test.policy.Evaluate(test.status), name)
	}
}

func FuzzEvaluate(f *testing.F) {
	f.Add(expiredStatus)
	f.Add(unknownStatus)
	f.Fuzz(func(t *testing.T, status string) {
		if result := (Policy{}).Evaluate(status); result != nil {
			assert.Regexp(t, `^[0-9A-F]*$`, result.KeyID+result.Fingerprint)
			assert.True(t, result.Fault != "" || strings.Contains(status, "GOODSIG"))
		}
	})
}
