package report

import (
	"fmt"
	"strings"
	"sync"
	"time"

	"carbonio-check/checks"
	"carbonio-check/fixtures/handmade"
	"carbonio-check/internal/model/mark"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
	"carbonio-check/runner"
	"carbonio-check/subjects"
)

// platformNodes are the nodes of the complete HA example in Carbonio's manual.
var platformNodes = []string{
	"svc1", "svc2", "svc3", "mbox1", "mbox2", "mta1", "mta2", "proxy1", "proxy2",
	"filesdocs1", "filesdocs2", "video1", "video2", "wsc1", "wsc2",
}

// A scenario is a run with its findings, from which a test makes a report.
type scenario struct {
	run      RunInfo
	findings []checks.Finding
	verdict  runner.Verdict // If verdict is empty, it is derived from the findings.
	coverage runner.Coverage
}

// report returns the scenario's report. Unless the scenario sets a verdict, it is derived from the findings.
func (s scenario) report(opts Options) Report {
	judgement := runner.Judgement{
		Findings: xslices.Map(s.findings, withNodeOfTarget),
		Verdict:  runner.VerdictNothingChecked,
		Coverage: s.coverage,
		Modules:  catalogue().Modules(),
	}

	for _, finding := range s.findings {
		switch {
		case finding.Status == checks.Fail:
			judgement.Verdict = runner.VerdictNotReady
		case finding.Status == checks.Unknown &&
			judgement.Verdict != runner.VerdictNotReady, s.run.Interrupted && judgement.Verdict != runner.VerdictNotReady:
			judgement.Verdict = runner.VerdictUndetermined

		case finding.Status != checks.Skip && judgement.Verdict == runner.VerdictNothingChecked:
			judgement.Verdict = runner.VerdictReady
		}
	}

	if s.verdict != "" {
		judgement.Verdict = s.verdict
	}

	nodes := make([]platform.Node, len(platformNodes))
	for i, name := range platformNodes {
		nodes[i] = platform.Node{Name: fqdn(name)}
	}

	return New(s.run, nodes, handmade.WithIncidents(judgement), opts)
}

// catalogue returns the program's suite, from which the scenarios take the traits of modules and checks.
var catalogue = sync.OnceValue(func() checks.Suite {
	suite, err := subjects.Assemble()
	if err != nil {
		panic(err)
	}

	return suite
})

// fakeChecks holds the checks that fakeCheck has created, by ID.
var (
	fakeChecks     = map[string]*checks.Check{}
	fakeChecksLock sync.Mutex
)

// fakeCheck returns a check with the given ID, and the traits that the catalogue has for that ID.
func fakeCheck(id string) *checks.Check {
	fakeChecksLock.Lock()
	defer fakeChecksLock.Unlock()
	if fakeChecks[id] == nil {
		fakeChecks[id] = &checks.Check{ID: id}
		if original := catalogue().Check(id); original != nil {
			fakeChecks[id].Local = original.Local
			fakeChecks[id].FixFirst = original.FixFirst
			fakeChecks[id].Plan = original.Plan
			fakeChecks[id].Phases = original.Phases
			fakeChecks[id].Clusters = original.Clusters
		}
	}

	return fakeChecks[id]
}

func (s *scenario) add(f ...checks.Finding) { s.findings = append(s.findings, f...) }

// pass adds n findings that pass.
func (s *scenario) pass(id string, n int) {
	for i := range n {
		s.add(newFinding(checks.Pass, id, fmt.Sprintf("target %d", i+1), "as it should be"))
	}
}

// newFinding returns a finding from the vantage svc1.
func newFinding(status checks.Status, id, target, format string, args ...any) checks.Finding {
	finding := checks.Finding{
		Check:   fakeCheck(id),
		Target:  target,
		Vantage: fqdn("svc1"),
		Status:  status,
		Message: checks.Textf(format, args...),
		Took:    12 * time.Millisecond,
	}

	if status == checks.Fail || status == checks.Warn {
		finding.Sources = []platform.Source{platform.SourceManualRequirements.WithDetail("network")}
	}
	return finding
}

// newSkipForFlag returns the finding that the runner makes for a check that lacks its flag.
func newSkipForFlag(id, flag string) checks.Finding {
	skip := newFinding(checks.Skip, id, "", "not configured: --%s", flag)
	skip.Check = new(*skip.Check)
	skip.Check.Wants = &checks.Setting[bool]{Flag: flag}
	skip.Marks.Add(mark.LacksSetting)
	return skip
}

// withNodeOfTarget returns the finding with the node that the runner would take from its target.
func withNodeOfTarget(finding checks.Finding) checks.Finding {
	if node := checks.ParseTargetName(finding.Target).Node; finding.Node == "" && strings.HasSuffix(node, ".example.com") {
		finding.Node = node
	}
	return finding
}

// newUnknown returns an unknown finding from the vantage svc1, with the given reason.
func newUnknown(id, target, reason string) checks.Finding {
	f := fakeCheck(id).CouldNotCheck(checks.Inferred(fqdn("svc1")), target, "%s", reason)
	f.Took = 12 * time.Millisecond
	return f
}

// newBlocked returns a finding that is skipped because of a root cause.
func newBlocked(id, target, byCheck, byTarget string) checks.Finding {
	finding := newFinding(checks.Skip, id, target, "blocked by %s %s", byCheck, byTarget)
	cause := fakeCheck(byCheck).Ref(byTarget)
	finding.Cause = &cause
	finding.Original = &checks.OriginalVerdict{Status: checks.Unknown, Message: checks.Textf("could not check")}
	return finding
}

func withVantage(vantage string, f checks.Finding) checks.Finding {
	f.Vantage = fqdn(vantage)
	return f
}

func fqdn(node string) string {
	if node == "" {
		return ""
	}
	return node + ".example.com"
}

// newRun returns the description of a run with the given vantages.
func newRun(vantages ...string) RunInfo {
	run := RunInfo{
		ID:        "0123456789abcdef",
		Tool:      "0.1.0",
		Release:   "26.6",
		Inventory: "inventory",
		Started:   time.Date(2026, 7, 1, 9, 30, 0, 0, time.UTC),
		Duration:  2140 * time.Millisecond,
	}

	for _, v := range vantages {
		run.Vantages = append(run.Vantages, checks.Vantage{
			Node:        fqdn(v),
			Phase:       checks.Preinstall,
			Release:     platform.Release26_6,
			ReleaseFrom: "/opt/zextras/.version",
			OS: checks.OS{
				ID:       "ubuntu",
				Version:  "24.04",
				Codename: "noble",
				Like:     "debian",
				Pretty:   "Ubuntu 24.04.1 LTS",
			},
		})
	}

	return run
}

// scenarios returns the scenarios of the golden files, by name.
func scenarios() map[string]scenario {
	return map[string]scenario{
		"healthy":     healthyScenario(),
		"faults":      faultsScenario(),
		"unknown":     unknownScenario(),
		"empty":       {run: newRun("svc1")},
		"interrupted": interruptedScenario(),
		"fleet":       fleetScenario(),
		"hostile":     hostileScenario(),
		"stopped":     outageScenario(),
		"nothing":     nothingCheckedScenario(),
		"subset":      subsetScenario(),
		"notes":       notesScenario(),
		"waived":      waiversScenario(),
	}
}

func healthyScenario() scenario {
	fixture := scenario{run: newRun("svc1")}
	for _, test := range []struct {
		check string
		count int
	}{
		{"inventory.groups", 9},
		{"hosts.nodes", 19},
		{"system.os", 12},
		{"dns.forward", 28},
		{"network.ping", 14},
		{"network.port", 42},
		{"clock.offset", 6},
		{"storage.space", 3},
		{"repository.file", 7},
	} {
		fixture.pass(test.check, test.count)
	}

	fixture.add(newFinding(checks.Skip, "system.rhel-repositories", "", "not RHEL"))
	fixture.add(newFinding(checks.Skip, "storage.opt-mount", "", "no such component on this node"))
	return fixture
}

func faultsScenario() scenario {
	fixture := scenario{run: newRun("svc1")}
	fixture.pass("inventory.groups", 9)

	fixture.add(checks.Finding{
		Check:   fakeCheck("inventory.redundancy"),
		Target:  "videoServers",
		Status:  checks.Warn,
		Message: checks.Textf("%s has one node: meetings stop with it", "videoServers"),
		Sources: []platform.Source{platform.SourceManualScenarioHA},
		Remedy:  adviceRemedy("name a second node in [videoServers]"),
	})

	fixture.add(newFinding(checks.Fail, "hosts.syntax", "/etc/hosts:4",
		"the name stands before the address: the system skips the line").
		Got("svc1.example.com 172.16.0.11").Want("172.16.0.11 svc1.example.com svc1").
		WithRemedy(remedyAnywhere("sed -i '4s/.*/172.16.0.11 svc1.example.com svc1/' /etc/hosts")))

	for _, node := range platformNodes[1:] {
		fixture.add(newFinding(checks.Fail, "hosts.nodes", fqdn(node), "%s is not in /etc/hosts", fqdn(node)).
			Want("ADDRESS %s %s", fqdn(node), node).
			WithRemedy(remedyAnywhere("echo 'ADDRESS " + fqdn(node) + " " + node + "' >> /etc/hosts")))
	}

	fixture.add(newFinding(checks.Fail, "hosts.duplicates", "wsc2.example.com",
		"%s has 2 addresses: 172.16.0.24 and 172.16.0.25", "wsc2.example.com").
		Got("/etc/hosts:18, /etc/hosts:19").Want("one of these lines").
		WithRemedy(adviceRemedy("keep one line for each node, and comment out the others: a name that has two addresses answers with either")))

	fixture.pass("hosts.localhost", 4)
	fixture.pass("system.os", 12)

	for _, p := range []struct {
		port    int
		program string
	}{{25, "master"}, {80, "nginx"}, {443, "nginx"}} {
		fixture.add(newFinding(checks.Fail, "system.ports", fmt.Sprintf("%d/tcp", p.port), "port %s is held by %s",
			fmt.Sprintf("%d/tcp", p.port), p.program).
			Got("0.0.0.0:%d held by %s", p.port, p.program).Want("free before the installation").
			WithRemedy(remedyAnywhere("systemctl disable --now postfix nginx")))
	}

	fixture.add(newFinding(checks.Skip, "system.rhel-repositories", "", "not RHEL"))
	fixture.pass("dns.forward", 26)
	fixture.add(newBlocked("dns.forward", fqdn("svc2"), "network.ping", fqdn("svc2")))
	fixture.add(newBlocked("dns.reverse", fqdn("svc2"), "network.ping", fqdn("svc2")))
	fixture.pass("network.ping", 13)

	fixture.add(newFinding(checks.Fail, "network.ping", fqdn("svc2"),
		"%s does not answer (3 of 3 lost), the path stops at 10.0.0.1", fqdn("svc2")).
		Got("0 of 3 answered").
		Want("3 of 3").
		WithEvidence("address", "172.16.0.12").
		WithEvidence("path", "1  10.0.0.1  0.4 ms\n2  no answer").
		WithRemedy(remedyAnywhere("ip -br addr                # on svc2\nping -c 3 10.0.0.1         # on svc2")))

	for _, port := range []string{
		"389/tcp", "5432/tcp", "8008/tcp", "8300/tcp", "8301/tcp", "8301/udp", "8302/tcp", "8302/udp", "9092/tcp",
	} {
		fixture.add(newBlocked("network.port", fqdn("svc2")+":"+port, "network.ping", fqdn("svc2")))
	}

	fixture.add(newUnknown("network.mtu", fqdn("svc3"), "the kernel does not let this user set DF"))
	fixture.pass("clock.offset", 6)
	fixture.pass("repository.file", 6)

	fixture.add(newFinding(checks.Warn, "repository.channel", "/etc/apt/sources.list.d/zextras.list",
		"zextras.list uses rc: not for production").
		Got("deb https://repo.zextras.io/rc/ubuntu noble main").Want("release").WithEvidence("line", "1").
		WithRemedy(remedyAnywhere("sed -i 's#/rc/#/release/#' /etc/apt/sources.list.d/zextras.list")))

	return fixture
}

func unknownScenario() scenario {
	fixture := scenario{run: newRun("svc1")}
	fixture.run.Inventory = ""
	fixture.run.Assumed = "no inventory: the nodes are those of example.com in /etc/hosts, and what runs on them is not known"
	fixture.pass("hosts.syntax", 5)

	for _, id := range []string{"dns.forward", "dns.reverse", "dns.hosts-agree"} {
		for _, node := range platformNodes {
			fixture.add(newUnknown(id, fqdn(node), "no server in /etc/resolv.conf answers"))
		}
	}

	fixture.add(newUnknown("clock.synchronized", "", "timedatectl: file does not exist"))
	fixture.add(newFinding(checks.Unknown, "system.ports", "25/tcp",
		"port %s may be taken: /proc/net/tcp: permission denied", "25/tcp"))
	fixture.add(newFinding(checks.Unknown, "system.ports", "80/tcp",
		"port %s may be taken: /proc/net/tcp6: permission denied", "80/tcp"))
	return fixture
}

func interruptedScenario() scenario {
	fixture := scenario{run: newRun("svc1")}
	fixture.run.Interrupted = true
	fixture.pass("hosts.syntax", 5)

	for _, node := range platformNodes[:4] {
		fixture.add(newUnknown("network.ping", fqdn(node), "not looked at: interrupted"))
	}
	return fixture
}

// fleetScenario returns a platform that was observed from all of its nodes.
func fleetScenario() scenario {
	fixture := scenario{run: newRun(platformNodes...)}

	for i := range 3 {
		fixture.run.Vantages[i].Phase = checks.Health
	}

	fixture.add(checks.Finding{
		Check:   fakeCheck("inventory.brokers"),
		Target:  "svc3.example.com",
		Status:  checks.Fail,
		Sources: []platform.Source{platform.SourceKafkaDocs},
		Message: checks.Textf("%s has broker_id=4, and the three must be 1, 2, 3", fqdn("svc3")),
		Remedy:  adviceRemedy("broker_id=3 in [kafka]"),
	})

	for _, node := range platformNodes {
		fixture.add(withVantage(node, newFinding(checks.Pass, "hosts.syntax", "/etc/hosts", "readable")))
		fixture.add(withVantage(node,
			newFinding(checks.Fail, "hosts.nodes", fqdn("wsc2"), "%s is not in /etc/hosts", fqdn("wsc2")).
				Got("no line").
				WithEvidence("line of", "%s", node).
				WithRemedy(remedyAnywhere("echo '172.16.0.25 wsc2.example.com wsc2' >> /etc/hosts"))))

		if node == "svc2" {
			continue
		}

		fixture.add(withVantage(node,
			newFinding(checks.Fail, "network.ping", fqdn("svc2"), "%s does not answer", fqdn("svc2")).
				Got("0 of 3 answered").WithRemedy(remedyAnywhere("ip -br addr    # on svc2"))))
		fixture.add(withVantage(node, newBlocked("network.port", fqdn("svc2")+":8301/tcp", "network.ping", fqdn("svc2"))))
	}

	fixture.add(withVantage("mbox1",
		newFinding(checks.Fail, "storage.opt-mount", "/opt", "/opt is not a mount of its own").
			Got("/dev/sda1 /").Want("a file system for /opt").WithRemedy(remedyAnywhere("mount /dev/sdb1 /opt"))))

	for _, node := range []string{"mta1", "mta2", "proxy1"} {
		fixture.add(withVantage(node,
			newFinding(checks.Warn, "clock.offset", "ntp.example.com", "the clock is 240 ms off").
				WithRemedy(remedyAnywhere("chronyc makestep")).
				WithMeasurement(&checks.Metric{Name: "clock_offset_seconds", Doc: "How far the clock is ahead."}, 0.24)))
	}

	fixture.add(withVantage("wsc1", newUnknown("clock.service", "", "timedatectl did not answer within 5 s")))
	return fixture
}

// outageScenario returns a platform on which a cluster has stopped.
func outageScenario() scenario {
	fixture := scenario{run: newRun("svc1")}
	fixture.pass("hosts.syntax", 5)
	fixture.add(newFinding(checks.Fail, "network.ping", fqdn("svc2"), "%s does not respond", fqdn("svc2")).
		WithRemedy(remedyOn(fqdn("svc2"), "ip -br addr; ip route")))

	for _, finding := range []checks.Finding{
		newFinding(checks.Fail, "kafka.quorum", "kafka", "the quorum is lost"),
		newFinding(checks.Fail, "kafka.transactions", "kafka", "transactions cannot be committed"),
	} {
		cause := fakeCheck("network.ping").Ref(fqdn("svc2"))
		finding.Stopped = true
		finding.Cause = &cause
		fixture.add(finding)
	}

	fixture.add(newFinding(checks.Fail, "mesh.leader", "mesh", "the mesh has no leader").
		WithRemedy(remedyAnywhere("systemctl restart service-discover")).
		AsOutage())
	fixture.add(newBlocked("kafka.brokers", fqdn("svc2"), "network.ping", fqdn("svc2")))
	return fixture
}

// nothingCheckedScenario returns a run in which every check was skipped.
func nothingCheckedScenario() scenario {
	s := scenario{
		run:      newRun("svc1"),
		coverage: runner.Coverage{Asked: 2, Skipped: map[string]int{"no Kafka on this node": 2}},
	}

	s.run.Asked = []string{"kafka"}
	s.add(newFinding(checks.Skip, "kafka.brokers", "", "no Kafka on this node"),
		newFinding(checks.Skip, "kafka.quorum", "", "no Kafka on this node"))
	return s
}

// subsetScenario returns a run of selected checks, one of which lacks a required setting.
func subsetScenario() scenario {
	fixture := scenario{
		run:      newRun("svc1"),
		verdict:  runner.VerdictPassed,
		coverage: runner.Coverage{Asked: 2, Looked: 1, Skipped: map[string]int{"not configured: --canary": 1}},
	}

	fixture.run.Asked = []string{"directory"}
	fixture.pass("directory.csn", 1)
	fixture.add(newSkipForFlag("directory.canary", "canary"))
	return fixture
}

// notesScenario returns a platform with mixed releases and a truncated observations file.
func notesScenario() scenario {
	fixture := scenario{run: newRun("svc1", "svc2", "svc3")}
	fixture.run.Vantages[1].Release = platform.Release25_9
	fixture.run.Notes = []string{
		"svc2.json (node svc2.example.com): the file is truncated (its last line is missing)",
	}

	fixture.pass("hosts.syntax", 5)
	fixture.add(withVantage("svc2", newUnknown("hosts.nodes", "", "the observations of svc2.example.com are not whole")))
	return fixture
}

// waiversScenario returns a platform with waived findings.
func waiversScenario() scenario {
	fixture := scenario{run: newRun("svc1"), verdict: runner.VerdictReady}
	day, night := parseDate("2027-01-31"), parseDate("2026-07-01T22:00+02:00")
	fixture.pass("hosts.syntax", 5)
	ports := newFinding(checks.Fail, "system.ports", "25/tcp", "port 25/tcp is held by master").
		WithRemedy(remedyAnywhere("systemctl disable --now postfix"))
	ports.Waived = &checks.Waived{Until: day, Reason: "the relay moves <soon> | in January"}
	mtu := newFinding(checks.Warn, "network.mtu", fqdn("svc3"), "the path MTU is 1400")
	mtu.Waived = ports.Waived
	fixture.add(ports, mtu, newFinding(checks.Warn, "system.ports", "25/tcp", "the waiver for this check expires on 2027-01-31"))

	for _, finding := range []checks.Finding{
		newFinding(checks.Fail, "network.ping", fqdn("svc2"), "%s does not respond", fqdn("svc2")),
		newBlocked("kafka.brokers", fqdn("svc2"), "network.ping", fqdn("svc2")),
		newUnknown("dns.forward", fqdn("svc2"), "no answer"),
	} {
		finding.Waived = &checks.Waived{Until: night, Reason: "security updates", Node: fqdn("svc2")}
		fixture.add(finding)
	}

	return fixture
}

func parseDate(text string) (d checks.Date) {
	if err := d.UnmarshalText([]byte(text)); err != nil {
		panic(err)
	}
	return d
}

// hostileScenario returns findings with text that tries to control the terminal.
func hostileScenario() scenario {
	fixture := scenario{run: newRun("svc1")}
	fixture.run.Assumed = "\x1b]0;owned\x07assumed"

	fixture.add(
		newFinding(checks.Fail, "hosts.syntax", "\x1b[2J\u202egnp.exe",
			"red \x1b[31m, bell \a, \u009b2J, zero\u200bwidth, \xff\xfe, ]]> & <b>").
			Got("first\r\nsecond\tcell\x00").
			WithEvidence("a\u2066b", "z̷̧̢̨̛̛̛̛a̶l̷g̵o").
			WithRemedy(remedyAnywhere("rm -rf \x1b[8m/ # hidden\necho fine")),
		newFinding(checks.Fail, "hosts.syntax", "\x1b[2J\u202egnp.exe", "the same target, another message"),
		newFinding(checks.Warn, "dns.mx", "\ufeffexample.com", "ends in a lone \xc3"),
		newFinding("passed", "dns.mx", "forged", "a status that there is none of"),
	)

	return fixture
}
