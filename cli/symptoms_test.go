package cli

import (
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/fixtures/bubble"
	"carbonio-check/fixtures/demo"
	"carbonio-check/fixtures/demo/demotest"
	"carbonio-check/machine"
	"carbonio-check/report"
)

// checksBySymptom lists the checks that answer each symptom in docs/diagnose.md.
var checksBySymptom = map[string]string{
	"My mail lands in spam.":                "dns.spf dns.dkim dns.dmarc dns.outgoing mail.blocklists",
	"Other servers refuse my mail.":         "dns.spf dns.dkim dns.dmarc dns.outgoing mail.blocklists mail.traffic",
	"No mail arrives from the Internet.":    "dns.mx mail.accepts mail.traffic",
	"The mail queue grows.":                 "mail.queue mail.filters services.units",
	"A stolen account may be sending spam.": "mail.senders",
	"Nobody can log in.":                    "access.webmail access.clients services.units",
	"A disk is full.":                       "storage.space storage.inodes",

	"I have renewed the certificate, but clients still warn.": "certificate.key certificate.chain certificate.expiry certificate.served",
}

// On an installed single server, each command in the table of symptoms runs the checks that answer its symptom.
func TestSymptomsLeadToTheirChecks(t *testing.T) {
	page := readFile(t, filepath.Join(repositoryRoot, "docs/diagnose.md"))
	rows := regexp.MustCompile("(?m)^\\| ([^|]+) \\| `carbonio-check ([^`]+)` \\|").FindAllStringSubmatch(page, -1)
	require.Len(t, rows, len(checksBySymptom))

	t.Cleanup(func() { newLocalHost = machine.Local })
	bubble.Run(t, func(t *testing.T) {
		p := demotest.Start(t, demo.Options{Installed: true, Single: true})
		newLocalHost = func(string, time.Duration) (checks.Host, error) { return p.Host("mail.example.com"), nil }

		for _, row := range rows {
			symptom, args := row[1], strings.Fields(row[2])
			require.Contains(t, checksBySymptom, symptom)

			output, err := runForOutput(t, append(args, "-o", "json")...)
			require.NoError(t, err, "%s\n%s", symptom, output)
			result, err := report.Read("output", []byte(output))
			require.NoError(t, err, symptom)

			var passed []string
			for _, finding := range result.Findings {
				if finding.Status == checks.Pass {
					passed = append(passed, finding.Check)
				}
			}
			assert.Subset(t, passed, strings.Fields(checksBySymptom[symptom]), symptom)
		}
	})
}
