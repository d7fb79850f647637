package repository

import (
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
)

// fixtures/real compares the fingerprints of real keyrings with those that gpg prints.
func TestPrimaryFingerprints(t *testing.T) {
	short, long := "\x04short", "\x04"+strings.Repeat("x", 299)
	want := []string{keyFingerprint([]byte(short)), keyFingerprint([]byte(long))}
	const subkey, userID = "\xb8\x03\x04ab", "\xb4\x02me"

	for name, keyring := range map[string]string{
		"legacy lengths":       "\x98\x06" + short + userID + subkey + "\x99\x01\x2c" + long,
		"new lengths":          "\xc6\x06" + short + "\xc6\xc0\x6c" + long,
		"lengths of 4 bytes":   "\x9a\x00\x00\x00\x06" + short + "\xc6\xff\x00\x00\x01\x2c" + long,
		"a repeated key":       "\x98\x06" + short + "\x98\x06" + short + "\x99\x01\x2c" + long,
		"a truncated last key": "\x98\x06" + short + "\x99\x01\x2c" + long + "\x98\x07\x04other",
	} {
		assert.Equal(t, want, primaryFingerprints([]byte(keyring)), name)
	}

	assert.Empty(t, primaryFingerprints([]byte("<html>Log in</html>")))
}

func FuzzPrimaryFingerprints(f *testing.F) {
	f.Add([]byte(foreignKey))
	f.Add([]byte("\xc6\xff\xff\xff\xff\xff"))
	f.Add([]byte("\x9b\x00\x00"))

	f.Fuzz(func(t *testing.T, keyring []byte) {
		assert.False(t, slices.Contains(primaryFingerprints(keyring), ""))
	})
}
