package preinstall

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"carbonio-check/checks"
	"carbonio-check/internal/diagnosis/incident"
	"carbonio-check/internal/model/mark"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

func guessedFailure(target string, guess mark.Guess) checks.Finding {
	failure := checks.Finding{Check: &checks.Check{ID: "a.check"}, Target: target, Status: checks.Fail}
	failure.Marks.SetGuess(guess)
	return failure
}

func TestAGroupIsAGuessOnlyIfAllItsFailuresAre(t *testing.T) {
	group := checks.Finding{Check: &checks.Check{ID: "a.check"}, Target: "all", Status: checks.Fail}.AsGroup()
	guess := guessedFailure("printer", mark.Guess{}).InGroup(group)
	certain := checks.Finding{Check: group.Check, Target: "self", Status: checks.Fail}.InGroup(group)

	statuses := func(findings ...checks.Finding) []checks.Status {
		MakeGuessesUnknown(findings)
		return xslices.Map(findings, func(finding checks.Finding) checks.Status { return finding.Status })
	}
	assert.Equal(t, []checks.Status{checks.Unknown, checks.Unknown}, statuses(group, guess))
	assert.Equal(t, []checks.Status{checks.Fail, checks.Unknown, checks.Fail}, statuses(group, guess, certain))
}

func newGuessedScope() checks.Scope {
	const hosts = "10.0.0.1 a.example.com\n10.0.0.2 b.example.com\n10.0.0.3 c.example.com\n10.0.0.4 d.example.com\n"
	return checks.Scope{
		Topology: platform.TopologyWithoutInventory("a.example.com", nil, platform.ParseHosts(hosts)),
		Vantages: []checks.Vantage{{Node: "a.example.com", Phase: checks.Preinstall}},
	}
}

func TestAHostWithAMistypedAddressStaysInTheList(t *testing.T) {
	ping := guessedFailure("ping", mark.Guess{SilentHosts: []string{"d.example.com"}})
	ping.Status, ping.Cause, ping.Original = checks.Skip, new(ping.Check.Ref("address")), &checks.OriginalVerdict{Status: checks.Unknown}
	findings := []checks.Finding{guessedFailure("address", mark.Guess{}), ping}
	MakeGuessesUnknown(findings)

	guess := FindGuess(newGuessedScope(), findings, []incident.Incident{{Number: 1, Status: checks.Unknown, Blocked: []int{1}}})
	assert.Equal(t, []Option{{"-i", "a.example.com,b.example.com,c.example.com,d.example.com"}}, guess.Options)
}

func TestTheCaveatNamesWhoWouldFail(t *testing.T) {
	for servers, guess := range map[string]mark.Guess{
		"a platform of several nodes":    {},
		"a platform without other nodes": {IsOfLoneServer: true},
		"a node with the MTA":            {Roles: []platform.Component{platform.ComponentMTA}},
	} {
		findings := []checks.Finding{guessedFailure("", guess)}
		MakeGuessesUnknown(findings)

		caveat := FindGuess(newGuessedScope(), findings, []incident.Incident{{Number: 1, Status: checks.Unknown}}).Caveat
		assert.Contains(t, caveat, "number 1 would fail "+servers)
	}
}

func TestOneCommandSettlesAllGuesses(t *testing.T) {
	silent := func(host string) mark.Guess { return mark.Guess{SilentHosts: []string{host + ".example.com"}} }
	ofMTA := mark.Guess{Roles: []platform.Component{platform.ComponentMTA}}
	allNodes := Option{"-i", "a.example.com,b.example.com,c.example.com,d.example.com"}

	for name, test := range map[string]struct {
		guesses []mark.Guess
		want    []Option
	}{
		"no guess":       {nil, nil},
		"a wrong record": {[]mark.Guess{{}}, []Option{allNodes}},
		"a role":         {[]mark.Guess{ofMTA}, []Option{{"--role", "mta"}}},
		"both":           {[]mark.Guess{{}, ofMTA}, []Option{allNodes, {"--role", "mta"}}},
		"two strangers":  {[]mark.Guess{silent("c"), silent("d")}, []Option{{"-i", "a.example.com,b.example.com"}}},
		"only strangers": {[]mark.Guess{silent("b"), silent("c"), silent("d"), ofMTA}, []Option{singleServerOption}},
	} {
		var findings []checks.Finding
		var entries []incident.Incident
		for i, guess := range test.guesses {
			findings = append(findings, guessedFailure("", guess))
			entry := incident.Incident{Number: i + 1, Status: checks.Unknown}
			entry.Head.Finding = i
			entries = append(entries, entry)
		}

		MakeGuessesUnknown(findings)
		assert.Equal(t, test.want, FindGuess(newGuessedScope(), findings, entries).Options, name)
	}
}
