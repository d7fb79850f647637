package report

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"carbonio-check/checks"
	"carbonio-check/internal/x/xslices"
)

// foldedUnder returns a finding as the runner leaves it after attributing it to a cause.
func foldedUnder(cause, finding checks.Finding) checks.Finding {
	finding.Cause = new(cause.Check.Ref(cause.Target))
	finding.Original = &checks.OriginalVerdict{Status: finding.Status, Message: finding.Message}
	finding.Status = checks.Skip
	return finding
}

func TestCompareWithAReleaseThatNamedOtherCauses(t *testing.T) {
	fail := func(check, target string) checks.Finding { return newFinding(checks.Fail, check, target, "is broken") }
	var (
		resolvers  = fail("dns.resolvers", "external names on "+fqdn("svc1"))
		repository = fail("network.outbound", "repo.zextras.io:443")
		keyServer  = fail("network.outbound", "keyserver.ubuntu.com:443")
		unit       = fail("services.units", "carbonio-files on "+fqdn("svc1"))
		health     = fail("services.health", unit.Target).CausedBy(unit.Check.Ref(unit.Target))
		clock      = fail("clock.offset", fqdn("svc1"))
		unitWarns  = newFinding(checks.Warn, unit.Check.ID, unit.Target, "restarts often")
	)

	tests := map[string]struct {
		before, after []checks.Finding
		// want holds the changes after an upgrade, and wantOtherwise those within one release.
		want, wantOtherwise []string
	}{
		"old failures get a cause": {
			before:        findingList(repository, keyServer),
			after:         findingList(resolvers, foldedUnder(resolvers, repository), foldedUnder(resolvers, keyServer)),
			want:          []string{"changed dns.resolvers"},
			wantOtherwise: []string{"new dns.resolvers"},
		},
		"the cause also explains a check that is new": {
			before: findingList(repository),
			after: findingList(resolvers, foldedUnder(resolvers, repository),
				foldedUnder(resolvers, fail("mail.future", fqdn("svc1")))),
			want:          []string{"changed dns.resolvers"},
			wantOtherwise: []string{"new dns.resolvers"},
		},
		"the fault has spread": {
			before:        findingList(repository),
			after:         findingList(resolvers, foldedUnder(resolvers, repository), foldedUnder(resolvers, keyServer)),
			want:          []string{"new dns.resolvers"},
			wantOtherwise: []string{"new dns.resolvers"},
		},
		"the cause is an outage": {
			before:        findingList(health),
			after:         findingList(unit.AsOutage(), foldedUnder(unit, health)),
			want:          []string{"new services.units"},
			wantOtherwise: []string{"new services.units"},
		},
		"the cause has become a warning, and another failure is new": {
			before:        findingList(unit, foldedUnder(unit, health)),
			after:         findingList(unitWarns, health, clock),
			want:          []string{"changed services.units", "changed services.health", "new clock.offset"},
			wantOtherwise: []string{"changed services.units", "new services.health", "new clock.offset"},
		},
		"the former cause hid nothing": {
			before:        findingList(unit),
			after:         findingList(unitWarns, health),
			want:          []string{"changed services.units", "new services.health"},
			wantOtherwise: []string{"changed services.units", "new services.health"},
		},
		"the cause is known on one node only": {
			before: findingList(health),
			after: findingList(clock, foldedUnder(clock, health),
				withVantage("svc2", clock), withVantage("svc2", foldedUnder(clock, health))),
			want:          []string{"changed clock.offset", "new clock.offset"},
			wantOtherwise: []string{"new clock.offset", "new clock.offset"},
		},
	}

	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			for version, want := range map[int][]string{2: test.want, fingerprintVersion: test.wantOtherwise} {
				before := scenario{run: newRun("svc1", "svc2"), findings: test.before}.report(Options{})
				after := scenario{run: newRun("svc1", "svc2"), findings: test.after}.report(Options{})
				for i := range before.Findings {
					before.Findings[i].FingerprintVersion = version
				}

				describe := func(change Change) string { return string(change.Kind) + " " + change.Check }
				assert.Equal(t, want, xslices.Map(Compare(before.KnownProblems(), after), describe), "state")
				assert.Equal(t, want, xslices.Map(compareReports(before, after, nil), describe), "diff")
			}
		})
	}
}
