package report

import (
	"fmt"
	"sync"
	"time"

	"carbonio-check/checks"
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
	verdict  runner.Verdict // empty: what the findings make
	coverage runner.Coverage
}

// report returns the scenario's report. Unless the scenario sets a verdict, it is derived from the findings.
func (s scenario) report(opts Options) Report {
	j := runner.Judgement{Findings: s.findings, Verdict: runner.VerdictNothingChecked, Coverage: s.coverage, Modules: catalogue().Modules()}

	for _, f := range s.findings {
		switch {
		case f.Status == checks.Fail:
			j.Verdict = runner.VerdictNotReady
		case f.Status == checks.Unknown && j.Verdict != runner.VerdictNotReady, s.run.Interrupted && j.Verdict != runner.VerdictNotReady:
			j.Verdict = runner.VerdictUndetermined
		case f.Status != checks.Skip && j.Verdict == runner.VerdictNothingChecked:
			j.Verdict = runner.VerdictReady
		}
	}

	if s.verdict != "" {
		j.Verdict = s.verdict
	}

	nodes := make([]platform.Node, len(platformNodes))

	for i, name := range platformNodes {
		nodes[i] = platform.Node{Name: fqdn(name)}
	}

	return New(s.run, nodes, j, opts)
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
	f := checks.Finding{
		Check: fakeCheck(id), Target: target, Vantage: fqdn("svc1"), Status: status, Message: checks.Textf(format, args...),
		Took: 12 * time.Millisecond,
	}
	if status == checks.Fail || status == checks.Warn {
		f.Sources = []platform.Source{platform.SourceManualRequirements.WithDetail("network")}
	}
	return f
}

// newUnknown returns an unknown finding from the vantage svc1, with the given reason.
func newUnknown(id, target, why string) checks.Finding {
	f := fakeCheck(id).CouldNotCheck(checks.Inferred(fqdn("svc1")), target, "%s", why)
	f.Took = 12 * time.Millisecond
	return f
}

// newBlocked returns a finding that is skipped because of a root cause.
func newBlocked(id, target, byCheck, byTarget string) checks.Finding {
	f := newFinding(checks.Skip, id, target, "blocked by %s %s", byCheck, byTarget)
	cause := fakeCheck(byCheck).Ref(byTarget)
	f.Cause = &cause
	f.Original = &checks.OriginalVerdict{Status: checks.Unknown, Message: checks.Textf("could not check")}
	return f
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
	r := RunInfo{
		ID: "0123456789abcdef", Tool: "0.1.0", Release: "26.6", Inventory: "inventory",
		Started: time.Date(2026, 7, 1, 9, 30, 0, 0, time.UTC), Duration: 2140 * time.Millisecond,
	}
	for _, v := range vantages {
		r.Vantages = append(r.Vantages, checks.Vantage{
			Node: fqdn(v), Phase: checks.Preinstall, Release: platform.Release26_6, ReleaseFrom: "/opt/zextras/.version",
			OS: checks.OS{ID: "ubuntu", Version: "24.04", Codename: "noble", Like: "debian", Pretty: "Ubuntu 24.04.1 LTS"},
		})
	}
	return r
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
	s := scenario{run: newRun("svc1")}
	for _, c := range []struct {
		check string
		count int
	}{{"inventory.groups", 9}, {"hosts.nodes", 19}, {"system.os", 12}, {"dns.forward", 28}, {"network.ping", 14}, {"network.port", 42}, {"clock.offset", 6}, {"storage.space", 3}, {"repository.file", 7}} {
		s.pass(c.check, c.count)
	}
	s.add(newFinding(checks.Skip, "system.rhel-repositories", "", "not RHEL"))
	s.add(newFinding(checks.Skip, "storage.opt-mount", "", "no such component on this node"))
	return s
}

func faultsScenario() scenario {
	s := scenario{run: newRun("svc1")}
	s.pass("inventory.groups", 9)
	s.add(checks.Finding{
		Check: fakeCheck("inventory.redundancy"), Target: "videoServers", Status: checks.Warn,
		Message: checks.Textf("%s has one node: meetings stop with it", "videoServers"), Sources: []platform.Source{platform.SourceManualScenarioHA},
		Remedy: checks.Advise("name a second node in [videoServers]"),
	})

	s.add(newFinding(checks.Fail, "hosts.syntax", "/etc/hosts:4", "the name stands before the address: the system skips the line").
		Got("svc1.example.com 172.16.0.11").Want("172.16.0.11 svc1.example.com svc1").
		WithRemedy(checks.Run("sed -i '4s/.*/172.16.0.11 svc1.example.com svc1/' /etc/hosts")))
	for _, node := range platformNodes[1:] {
		s.add(newFinding(checks.Fail, "hosts.nodes", fqdn(node), "%s is not in /etc/hosts", fqdn(node)).
			Want("ADDRESS %s %s", fqdn(node), node).WithRemedy(checks.Run("echo 'ADDRESS " + fqdn(node) + " " + node + "' >> /etc/hosts")))
	}

	s.add(newFinding(checks.Fail, "hosts.duplicates", "wsc2.example.com", "%s has 2 addresses: 172.16.0.24 and 172.16.0.25", "wsc2.example.com").
		Got("/etc/hosts:18, /etc/hosts:19").Want("one of these lines").
		WithRemedy(checks.Advise("keep one line for each node, and comment out the others: a name that has two addresses answers with either")))
	s.pass("hosts.localhost", 4)
	s.pass("system.os", 12)

	for _, p := range []struct {
		port    int
		program string
	}{{25, "master"}, {80, "nginx"}, {443, "nginx"}} {
		s.add(newFinding(checks.Fail, "system.ports", fmt.Sprintf("%d/tcp", p.port), "port %s is held by %s", fmt.Sprintf("%d/tcp", p.port), p.program).
			Got("0.0.0.0:%d held by %s", p.port, p.program).Want("free before the installation").
			WithRemedy(checks.Run("systemctl disable --now postfix nginx")))
	}

	s.add(newFinding(checks.Skip, "system.rhel-repositories", "", "not RHEL"))
	s.pass("dns.forward", 26)
	s.add(newBlocked("dns.forward", fqdn("svc2"), "network.ping", fqdn("svc2")))
	s.add(newBlocked("dns.reverse", fqdn("svc2"), "network.ping", fqdn("svc2")))
	s.pass("network.ping", 13)
	s.add(newFinding(checks.Fail, "network.ping", fqdn("svc2"), "%s does not answer (3 of 3 lost), the path stops at 10.0.0.1", fqdn("svc2")).
		Got("0 of 3 answered").Want("3 of 3").WithEvidence("address", "172.16.0.12").WithEvidence("path", "1  10.0.0.1  0.4 ms\n2  no answer").
		WithRemedy(checks.Run("ip -br addr                # on svc2\nping -c 3 10.0.0.1         # on svc2")))
	for _, port := range []string{"389/tcp", "5432/tcp", "8008/tcp", "8300/tcp", "8301/tcp", "8301/udp", "8302/tcp", "8302/udp", "9092/tcp"} {
		s.add(newBlocked("network.port", fqdn("svc2")+":"+port, "network.ping", fqdn("svc2")))
	}

	s.add(newUnknown("network.mtu", fqdn("svc3"), "the kernel does not let this user set DF"))
	s.pass("clock.offset", 6)
	s.pass("repository.file", 6)
	s.add(newFinding(checks.Warn, "repository.channel", "/etc/apt/sources.list.d/zextras.list", "zextras.list uses rc: not for production").
		Got("deb https://repo.zextras.io/rc/ubuntu noble main").Want("release").WithEvidence("line", "1").
		WithRemedy(checks.Run("sed -i 's#/rc/#/release/#' /etc/apt/sources.list.d/zextras.list")))
	return s
}

func unknownScenario() scenario {
	s := scenario{run: newRun("svc1")}
	s.run.Inventory, s.run.Assumed = "", "no inventory: the nodes are those of example.com in /etc/hosts, and what runs on them is not known"
	s.pass("hosts.syntax", 5)
	for _, id := range []string{"dns.forward", "dns.reverse", "dns.hosts-agree"} {
		for _, node := range platformNodes {
			s.add(newUnknown(id, fqdn(node), "no server in /etc/resolv.conf answers"))
		}
	}
	s.add(newUnknown("clock.synchronized", "", "timedatectl: file does not exist"))
	s.add(newFinding(checks.Unknown, "system.ports", "25/tcp", "port %s may be taken: /proc/net/tcp: permission denied", "25/tcp"))
	s.add(newFinding(checks.Unknown, "system.ports", "80/tcp", "port %s may be taken: /proc/net/tcp6: permission denied", "80/tcp"))
	return s
}

func interruptedScenario() scenario {
	s := scenario{run: newRun("svc1")}
	s.run.Interrupted = true
	s.pass("hosts.syntax", 5)
	for _, node := range platformNodes[:4] {
		s.add(newUnknown("network.ping", fqdn(node), "not looked at: interrupted"))
	}
	return s
}

// fleetScenario returns a platform that was observed from all of its nodes.
func fleetScenario() scenario {
	s := scenario{run: newRun(platformNodes...)}

	for i := range 3 {
		s.run.Vantages[i].Phase = checks.Health
	}

	s.add(checks.Finding{
		Check: fakeCheck("inventory.brokers"), Target: "svc3.example.com", Status: checks.Fail, Sources: []platform.Source{platform.SourceKafkaDocs},
		Message: checks.Textf("%s has broker_id=4, and the three must be 1, 2, 3", fqdn("svc3")), Remedy: checks.Advise("broker_id=3 in [kafka]"),
	})

	for _, v := range platformNodes {
		s.add(withVantage(v, newFinding(checks.Pass, "hosts.syntax", "/etc/hosts", "readable")))
		s.add(withVantage(v, newFinding(checks.Fail, "hosts.nodes", fqdn("wsc2"), "%s is not in /etc/hosts", fqdn("wsc2")).
			Got("no line").WithEvidence("line of", "%s", v).WithRemedy(checks.Run("echo '172.16.0.25 wsc2.example.com wsc2' >> /etc/hosts"))))
		if v == "svc2" {
			continue
		}
		s.add(withVantage(v, newFinding(checks.Fail, "network.ping", fqdn("svc2"), "%s does not answer", fqdn("svc2")).
			Got("0 of 3 answered").WithRemedy(checks.Run("ip -br addr    # on svc2"))))
		s.add(withVantage(v, newBlocked("network.port", fqdn("svc2")+":8301/tcp", "network.ping", fqdn("svc2"))))
	}

	s.add(withVantage("mbox1", newFinding(checks.Fail, "storage.opt-mount", "/opt", "/opt is not a mount of its own").
		Got("/dev/sda1 /").Want("a file system for /opt").WithRemedy(checks.Run("mount /dev/sdb1 /opt"))))
	for _, v := range []string{"mta1", "mta2", "proxy1"} {
		s.add(withVantage(v, newFinding(checks.Warn, "clock.offset", "ntp.example.com", "the clock is 240 ms off").WithRemedy(checks.Run("chronyc makestep")).
			WithMeasurement(&checks.Metric{Name: "clock_offset_seconds", Doc: "How far the clock is ahead."}, 0.24)))
	}

	s.add(withVantage("wsc1", newUnknown("clock.service", "", "timedatectl did not answer within 5 s")))
	return s
}

// outageScenario returns a platform on which a cluster has stopped.
func outageScenario() scenario {
	s := scenario{run: newRun("svc1")}
	s.pass("hosts.syntax", 5)
	s.add(newFinding(checks.Fail, "network.ping", fqdn("svc2"), "%s does not respond", fqdn("svc2")).WithRemedy(checks.RunOn(fqdn("svc2"), "ip -br addr; ip route")))

	for _, f := range []checks.Finding{
		newFinding(checks.Fail, "kafka.quorum", "kafka", "the quorum is lost"),
		newFinding(checks.Fail, "kafka.transactions", "kafka", "transactions cannot be committed"),
	} {
		cause := fakeCheck("network.ping").Ref(fqdn("svc2"))
		f.Stopped, f.Cause = true, &cause
		s.add(f)
	}

	s.add(newFinding(checks.Fail, "mesh.leader", "mesh", "the mesh has no leader").WithRemedy(checks.Run("systemctl restart service-discover")).AsOutage())
	s.add(newBlocked("kafka.brokers", fqdn("svc2"), "network.ping", fqdn("svc2")))
	return s
}

// nothingCheckedScenario returns a run in which every check was skipped.
func nothingCheckedScenario() scenario {
	s := scenario{run: newRun("svc1"), coverage: runner.Coverage{Asked: 2, Skipped: map[string]int{"no Kafka on this node": 2}}}
	s.run.Asked = []string{"kafka"}
	s.add(newFinding(checks.Skip, "kafka.brokers", "", "no Kafka on this node"), newFinding(checks.Skip, "kafka.quorum", "", "no Kafka on this node"))
	return s
}

// subsetScenario returns a run of selected checks, one of which lacks a required setting.
func subsetScenario() scenario {
	s := scenario{run: newRun("svc1"), verdict: runner.VerdictPassed, coverage: runner.Coverage{Asked: 2, Looked: 1, Skipped: map[string]int{"not configured: --canary": 1}}}
	s.run.Asked = []string{"directory"}
	s.pass("directory.csn", 1)
	s.add(newFinding(checks.Skip, "directory.canary", "", "not configured: --canary"))
	return s
}

// notesScenario returns a platform with mixed releases and a truncated observations file.
func notesScenario() scenario {
	s := scenario{run: newRun("svc1", "svc2", "svc3")}
	s.run.Vantages[1].Release = platform.Release25_9
	s.run.Notes = []string{"svc2.json: the observations of svc2.example.com: it is truncated: its last line is missing"}
	s.pass("hosts.syntax", 5)
	s.add(withVantage("svc2", newUnknown("hosts.nodes", "", "the observations of svc2.example.com are not whole")))
	return s
}

// waiversScenario returns a platform with waived findings.
func waiversScenario() scenario {
	s := scenario{run: newRun("svc1"), verdict: runner.VerdictReady}
	day, night := parseDate("2027-01-31"), parseDate("2026-07-01T22:00+02:00")
	s.pass("hosts.syntax", 5)
	ports := newFinding(checks.Fail, "system.ports", "25/tcp", "port 25/tcp is held by master").WithRemedy(checks.Run("systemctl disable --now postfix"))
	ports.Waived = &checks.Waived{Until: day, Reason: "the relay moves <soon> | in January"}
	mtu := newFinding(checks.Warn, "network.mtu", fqdn("svc3"), "the path MTU is 1400")
	mtu.Waived = ports.Waived
	s.add(ports, mtu, newFinding(checks.Warn, "system.ports", "25/tcp", "its waiver expires soon: 2027-01-31"))

	for _, f := range []checks.Finding{
		newFinding(checks.Fail, "network.ping", fqdn("svc2"), "%s does not respond", fqdn("svc2")),
		newBlocked("kafka.brokers", fqdn("svc2"), "network.ping", fqdn("svc2")),
		newUnknown("dns.forward", fqdn("svc2"), "no answer"),
	} {
		f.Waived = &checks.Waived{Until: night, Reason: "security updates", Node: fqdn("svc2")}
		s.add(f)
	}

	return s
}

func parseDate(text string) (d checks.Date) {
	if err := d.UnmarshalText([]byte(text)); err != nil {
		panic(err)
	}
	return d
}

// hostileScenario returns findings with text that tries to control the terminal.
func hostileScenario() scenario {
	s := scenario{run: newRun("svc1")}
	s.run.Assumed = "\x1b]0;owned\x07assumed"
	s.add(
		newFinding(checks.Fail, "hosts.syntax", "\x1b[2J\u202egnp.exe", "red \x1b[31m, bell \a, \u009b2J, zero\u200bwidth, \xff\xfe, ]]> & <b>").
			Got("first\r\nsecond\tcell\x00").WithEvidence("a\u2066b", "z̷̧̢̨̛̛̛̛a̶l̷g̵o").WithRemedy(checks.Run("rm -rf \x1b[8m/ # hidden\necho fine")),
		newFinding(checks.Fail, "hosts.syntax", "\x1b[2J\u202egnp.exe", "the same target, another message"),
		newFinding(checks.Warn, "dns.mx", "\ufeffexample.com", "ends in a lone \xc3"),
		newFinding("passed", "dns.mx", "forged", "a status that there is none of"),
	)
	return s
}
