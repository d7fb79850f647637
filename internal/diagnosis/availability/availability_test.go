package availability

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/internal/diagnosis/graph"
	"carbonio-check/internal/judge/impact"
	"carbonio-check/internal/model/runkind"
	"carbonio-check/internal/model/userservice"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

const (
	incoming = userservice.IncomingMail
	outgoing = userservice.OutgoingMail
	webmail  = userservice.Webmail
	clients  = userservice.MailClients
)

var noon = time.Date(2027, 1, 4, 12, 0, 0, 0, time.UTC)

// newScope returns an installed platform with two servers in each role. The given nodes ran probes.
func newScope(vantages ...string) checks.Scope {
	scope := checks.Scope{Topology: platform.Topology{Inventory: &platform.Inventory{}}}
	for name, component := range map[string]platform.Component{
		"ldap1": platform.ComponentDirectory, "ldap2": platform.ComponentDirectoryReplica,
		"mbox1": platform.ComponentMailstore, "mbox2": platform.ComponentMailstore,
		"mta1": platform.ComponentMTA, "mta2": platform.ComponentMTA,
		"proxy1": platform.ComponentProxy, "proxy2": platform.ComponentProxy,
	} {
		scope.Topology.Nodes = append(scope.Topology.Nodes, platform.Node{Name: name, Components: []platform.Component{component}})
	}
	slices.SortFunc(scope.Topology.Nodes, func(a, b platform.Node) int { return strings.Compare(a.Name, b.Name) })
	for _, node := range vantages {
		scope.Vantages = append(scope.Vantages, checks.Vantage{Node: node, Phase: checks.Health})
	}
	return scope
}

func newFinding(status checks.Status, ref checks.FindingRef, effects ...userservice.Effect) checks.Finding {
	return checks.Finding{Check: &checks.Check{ID: ref.Check()}, Target: ref.Target(), Status: status, Effects: effects}
}

// A selection holds the IDs of the selected checks. An empty one selects all.
type selection map[string]bool

func (s selection) IsAll() bool             { return len(s) == 0 }
func (s selection) Kind() runkind.Kind      { return runkind.Checks }
func (s selection) Has(checkID string) bool { return s.IsAll() || s[checkID] }

func describe(scope checks.Scope, findings []checks.Finding, selected selection) map[userservice.Service]string {
	all := xslices.Pointers(findings)
	worst := Assess(impact.New(scope, all, nil), all)

	descriptions := map[userservice.Service]string{}
	for _, status := range Conclude(scope, graph.New(findings), selected, worst) {
		descriptions[status.Service] = string(status.State) + ": " + status.Evidence
	}
	return descriptions
}

var otherRef = checks.PublicNameRef("example.com")

func pageLoads(proxy string, at time.Time) checks.Finding {
	return newFinding(checks.Pass, otherRef, webmail.Works(at, "%s serves the page", proxy).Through(platform.ComponentProxy, proxy))
}

func TestStateOfWebmail(t *testing.T) {
	fail := func(ref checks.FindingRef) checks.Finding { return newFinding(checks.Fail, ref) }
	nginx := func(node string) checks.FindingRef { return checks.UnitRef("carbonio-nginx", node) }
	brokenLink := fail(checks.PingRef("proxy2")).Between("mta1", "proxy2")

	tests := map[string]struct {
		problems []checks.Finding
		silent   []string // the proxies that do not serve the page
		want     string
	}{
		"the latest success is the evidence": {want: "works: proxy2 serves the page"},
		"a fault of another service": {
			problems: []checks.Finding{fail(checks.UnitRef("carbonio-postfix", "mta1"))},
			want:     "works: proxy2 serves the page",
		},
		"the page loads, but nobody can log in": {
			problems: []checks.Finding{fail(checks.LocalPortRef("ldap1", 389)), fail(checks.LocalPortRef("ldap2", 389))},
			want:     "broken: LDAP does not respond on port 389 on ldap1, and no other LDAP server takes over",
		},
		"a success through a proxy that is restarting does not count": {
			problems: []checks.Finding{newFinding(checks.Unknown, nginx("proxy2"))},
			want:     "works: proxy1 serves the page",
		},
		"all proxies are restarting": {
			problems: []checks.Finding{newFinding(checks.Unknown, nginx("proxy1")), newFinding(checks.Unknown, nginx("proxy2"))},
			want:     "not-seen: on proxy1, nginx is starting or stopping, which may affect it",
		},
		"a failed unit whose port responds proves no fault": {
			problems: []checks.Finding{fail(nginx("proxy2")), newFinding(checks.Pass, checks.LocalPortRef("proxy2", 443))},
			silent:   []string{"proxy2"},
			want:     "works: proxy1 serves the page",
		},
		"nginx serves the page on another port": {
			problems: []checks.Finding{fail(checks.LocalPortRef("proxy1", 443)), fail(checks.LocalPortRef("proxy2", 443))},
			want:     "works: proxy2 serves the page",
		},
		"a broken link is not a lost node": {problems: []checks.Finding{brokenLink}, want: "works: proxy2 serves the page"},
		"the disks of all mailstores are full": {
			problems: []checks.Finding{
				fail(checks.FreeSpaceRef("/opt")).WithAliases(checks.DataDiskRef(checks.MailboxData, "mbox1")),
				fail(checks.FreeSpaceRef("/opt")).WithAliases(checks.DataDiskRef(checks.MailboxData, "mbox2")),
			},
			want: "not-seen: on mbox1, the disk of the mailbox service is full, read-only, missing or broken, which may affect it",
		},
		"a warning that may affect all users": {
			problems: []checks.Finding{newFinding(checks.Warn, otherRef, webmail.MayBeAffectedBy("the name does not resolve"))},
			want:     "not-seen: the name does not resolve, which may affect it",
		},
		"a check without evidence takes nothing away": {
			problems: []checks.Finding{newFinding(checks.Skip, otherRef, webmail.NotSeen("single sign-on"))},
			want:     "works: proxy2 serves the page",
		},
	}

	for name, test := range tests {
		findings := test.problems
		for i, proxy := range []string{"proxy1", "proxy2"} {
			if !slices.Contains(test.silent, proxy) {
				findings = append(findings, pageLoads(proxy, noon.Add(time.Duration(i)*time.Second)))
			}
		}
		assert.Equal(t, test.want, describe(newScope("proxy1", "proxy2"), findings, nil)[webmail], name)
	}
}

func TestOneOfTwoPortsDegradesAService(t *testing.T) {
	findings := []checks.Finding{
		newFinding(checks.Fail, checks.LocalPortRef("mta1", 465)),
		newFinding(checks.Pass, checks.LocalPortRef("mta1", 587)),
		newFinding(checks.Fail, checks.UnitRef("carbonio-saslauthd", "mta2")),
	}
	assert.Equal(t, "degraded: the users of mta1 and mta2 are affected because Postfix does not respond on port 465 on mta1", describe(newScope("mta1"), findings, nil)[clients])
}

func TestServicesWithoutEvidenceSayHowToGetIt(t *testing.T) {
	quiet := newFinding(checks.Skip, otherRef, incoming.NotSeen("no mail; use --mail-flow"))

	assert.Equal(t, map[userservice.Service]string{
		incoming: "not-seen: no mail; use --mail-flow",
		outgoing: "not-seen: its checks have no result in this run",
		webmail:  "not-seen: no proxy took part in this run; run carbonio-check fleet, or run on the proxy",
		clients:  "not-seen: no proxy took part in this run; run carbonio-check fleet, or run on the proxy",
	}, describe(newScope("mta1"), []checks.Finding{quiet}, nil))
}

func TestPartialRunClaimsNothingAboutWhatItLeftOut(t *testing.T) {
	got := describe(newScope("proxy1"), []checks.Finding{pageLoads("proxy1", noon)}, selection{"access.webmail": true})

	require.Len(t, got, 1)
	assert.Regexp(t, "^not-seen: proxy1 serves the page, but this run left out", got[webmail])
}

func TestNoServicesBeforeTheInstallation(t *testing.T) {
	scope := newScope("mta1")
	scope.Vantages[0].Phase = checks.Preinstall
	assert.Empty(t, describe(scope, nil, nil))
}

func TestRootCauseOfABrokenServiceIsItsOutage(t *testing.T) {
	root := newFinding(checks.Fail, checks.FreeSpaceRef("/opt"))
	symptom := newFinding(checks.Fail, otherRef, incoming.Broken("nothing is delivered"), webmail.Broken("the page fails"))
	degrading := newFinding(checks.Fail, checks.PingRef("mta9"), outgoing.Degraded("one provider refuses mail"))

	findings := []checks.Finding{root, symptom, degrading}
	g := graph.New(findings)
	g.Vertices[1].Link(graph.Declared, g.Vertices[0])
	MarkOutages(g, Conclude(newScope("mta1"), g, selection{}, nil))

	isWaivableOutage := func(finding checks.Finding) bool { return finding.Stopped && finding.Waivable }
	assert.Equal(t, []bool{true, false, false}, xslices.Map(findings, isWaivableOutage))
}

func TestOnlyAQuietLoginNeedsATestAccount(t *testing.T) {
	scope := newScope("proxy1")
	needsAccount := func(findings ...checks.Finding) bool {
		statuses := Conclude(scope, graph.New(findings), selection{}, nil)
		return slices.ContainsFunc(statuses, func(status Status) bool { return status.NeedsTestAccount })
	}
	quiet := newFinding(checks.Skip, otherRef, clients.NotSeen("no login"))

	assert.True(t, needsAccount(quiet))
	assert.True(t, needsAccount(newFinding(checks.Skip, otherRef, webmail.NotSeen("no page"))))
	assert.False(t, needsAccount(), "its checks did not run")
	assert.False(t, needsAccount(newFinding(checks.Skip, otherRef, incoming.NotSeen("no mail"))))
	assert.False(t, needsAccount(quiet, newFinding(checks.Warn, otherRef, clients.NotSeen("a problem"))))
	assert.False(t, needsAccount(quiet, newFinding(checks.Pass, otherRef, clients.Works(noon, "a login"))))
}

func TestATestAccountGivesTheBestEvidenceButCancelsNothing(t *testing.T) {
	conclude := func(selection Selection, effects ...userservice.Effect) Status {
		findings := xslices.Map(effects, func(effect userservice.Effect) checks.Finding { return newFinding(checks.Pass, otherRef, effect) })
		statuses := Conclude(newScope("proxy1"), graph.New(findings), selection, nil)
		return statuses[slices.IndexFunc(statuses, func(status Status) bool { return status.Service == webmail })]
	}
	tried := webmail.Works(noon, "tried").AtFirstHand()

	assert.Equal(t, "tried", conclude(selection{}, tried, webmail.Works(noon.Add(time.Hour), "logged")).Evidence)
	assert.Equal(t, "tried", conclude(selection{}, webmail.NotSeen("logged"), webmail.NotSeen("tried").AtFirstHand()).Evidence)
	assert.Equal(t, userservice.Degraded, conclude(selection{}, tried, webmail.Degraded("others fail")).State)
}
