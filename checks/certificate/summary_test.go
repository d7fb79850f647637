package certificate

import (
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
)

func TestTheSummaryCallsTheDateOfACATheChains(t *testing.T) {
	root := issueCertificate(t, keyPair{}, newECDSAKey(t), asCA("Root", time.Now().AddDate(0, 0, 100)))
	leaf := issueCertificate(t, root, newECDSAKey(t), keepDefaults)

	findings := judgeBeforeInstall(t, fileSet{crt: encodeCertificates(leaf), key: encodePrivateKey(t, leaf), chain: encodeCertificates(root)})

	line := Module.Summarize(checks.Scope{}, findings, nil)
	assert.Regexp(t, `^the chain of crt expires first, in \d+ days \(`+string(formatDate(root.cert.NotAfter)), line)
}

func TestTheSummaryNamesCarboniosCARatherThanAChainWithIt(t *testing.T) {
	recorded := checkstest.ReadCase(t, Module, "own_authority_expired")
	findings, _ := checkstest.RunJudge(Module, recorded.Scope, recorded.Seen)

	for range 2 {
		assert.Equal(t, "ca.pem expired on 2025-12-31", Module.Summarize(recorded.Scope, findings, nil))
		slices.Reverse(findings)
	}
}
