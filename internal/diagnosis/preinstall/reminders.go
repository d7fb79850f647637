package preinstall

import (
	"slices"

	"carbonio-check/checks"
	"carbonio-check/internal/diagnosis/judged"
	"carbonio-check/internal/judge/remoteview"
	"carbonio-check/internal/judge/soleserver"
	"carbonio-check/internal/model/checkid"
	"carbonio-check/internal/model/fault"
	"carbonio-check/internal/model/mark"
	"carbonio-check/internal/model/remote"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

// A Reminder names something that the installation needs or the configuration names, and that the run has left open.
// Unlike an [Omission], it is usual on a healthy platform.
type Reminder struct {
	Name   string `json:"name"`
	Check  string `json:"check"`
	Reason string `json:"reason"`
	// Hint says how to check it.
	Hint string `json:"hint,omitempty"`
}

// laterSettings lists the settings whose checks need a running Carbonio.
var laterSettings = []struct{ key, checkID, name string }{
	{"loadbalancer", checkid.LoadBalancerPorts, "the load balancer"},
	{"mailbox", checkid.AccessRoundTrip, "the test account"},
	{"logins.directory", checkid.DirectoryAgreements, "logins"},
	{"logins.postgres", checkid.PostgresConnections, "logins"},
	{"logins.mesh_token", checkid.MeshToken, "logins"},
	{"dkim_selector", checkid.DNSDKIM, "DKIM"},
	{"mail_addresses", checkid.DNSOutgoing, "mail_addresses"},
}

// A reminderList collects the reminders of one run.
type reminderList struct {
	scope           checks.Scope
	findingsByCheck map[string][]*checks.Finding
	reminders       []Reminder
}

// ListReminders returns what is left to check. A check that was not selected has no findings, and so no reminder.
func ListReminders(scope checks.Scope, findings []checks.Finding) []Reminder {
	l := reminderList{scope: scope, findingsByCheck: map[string][]*checks.Finding{}}
	for i := range findings {
		id := findings[i].Check.ID
		l.findingsByCheck[id] = append(l.findingsByCheck[id], &findings[i])
	}

	l.addMarked(findings)
	l.addCertificate()
	if remote.IsRun(scope) {
		l.addNodeChecks(findings)
	}

	vantages := scope.PlatformVantages()
	if len(vantages) > 0 && xslices.All(vantages, func(v checks.Vantage) bool { return v.Phase == checks.Preinstall }) {
		if len(vantages) == 1 {
			l.addOtherNodes()
		}
		if soleserver.MayBe(scope, vantages[0].Node) {
			l.addRoles(vantages[0].Node)
		}
		l.addBucket(vantages[0].Node)
		l.addLaterSettings()
	}
	return l.reminders
}

func (l *reminderList) add(checkID string, reminder mark.Reminder) {
	isSame := func(other Reminder) bool { return other.Name == reminder.Name && other.Hint == reminder.Hint }
	if len(l.findingsByCheck[checkID]) > 0 && !slices.ContainsFunc(l.reminders, isSame) {
		l.reminders = append(l.reminders, Reminder{Name: reminder.Name, Check: checkID, Reason: reminder.Reason, Hint: reminder.Hint})
	}
}

func (l *reminderList) isConfigured(key string) bool {
	_, isSet := l.scope.Settings[key]
	return isSet
}

func wasTried(finding *checks.Finding) bool { return judged.OwnStatus(finding) != checks.Skip }

func (l *reminderList) hasRun(checkID string) bool {
	return slices.ContainsFunc(l.findingsByCheck[checkID], wasTried)
}

func (l *reminderList) hasRunFor(checkID, target string) bool {
	return slices.ContainsFunc(l.findingsByCheck[checkID], func(f *checks.Finding) bool { return f.Target == target && wasTried(f) })
}

func (l *reminderList) hasFindingFor(checkID, target string) bool {
	return slices.ContainsFunc(l.findingsByCheck[checkID], func(f *checks.Finding) bool { return f.Target == target })
}

// addMarked adds the judges' reminders, unless another node has checked what one has skipped.
func (l *reminderList) addMarked(findings []checks.Finding) {
	isSeen := map[checks.FindingRef]bool{}
	for i := range findings {
		finding := &findings[i]
		name, reminder := fault.RefOf(finding), finding.Marks.Reminder()
		if reminder == nil || isSeen[name] {
			continue
		}

		isSeen[name] = true
		if wasTried(finding) || !l.hasRunFor(name.Check(), name.Target()) {
			l.add(name.Check(), *reminder)
		}
	}
}

// addNodeChecks adds what a remote run cannot see.
func (l *reminderList) addNodeChecks(findings []checks.Finding) {
	for i := range findings {
		check := findings[i].Check
		if check.NeedsNode != "" && remote.ExplainAbsence(checkid.SubjectOf(check.ID), l.scope.Topology) == "" {
			l.add(check.ID, mark.Reminder{Name: check.NeedsNode, Reason: remoteview.OnlyOnNode})
		}
	}
}

func (l *reminderList) addCertificate() {
	files, _ := l.scope.Settings["certificate"].(platform.CertificateFiles)
	if files.Certificate != "" && !l.hasRunFor(checkid.CertificatePEM, files.Certificate) {
		l.add(checkid.CertificatePEM, mark.Reminder{Name: "the configured certificate", Reason: "not read", Hint: `run "certificate" without fleet`})
	}
}

// addOtherNodes adds the nodes that a run on only one of them has not examined.
func (l *reminderList) addOtherNodes() {
	const name = "the other nodes"

	switch topology := l.scope.Topology; {
	case len(topology.Nodes) > 1 && topology.InventoryOrList() != nil:
		l.add(checks.SystemOSID, mark.Reminder{Name: name, Reason: `"fleet" checks them all`})
	case len(topology.Nodes) == 1 && topology.Inventory == nil && !l.scope.IsSingleServer():
		l.add(checks.SystemOSID, mark.Reminder{Name: name, Reason: "none is known", Hint: "list them with -i"})
	}
}

// addRoles adds what unknown roles leave open, apart from the ports.
func (l *reminderList) addRoles(node string) {
	remind := func(checkID, name string) { l.add(checkID, soleserver.Reminder(l.scope, name)) }

	// Any other node has been compared with the sizes for all components.
	isListed := soleserver.IsOneOfListed(l.scope, node)
	if isListed {
		remind(checkid.SystemMemory, "the components' sizes")
		remind(checkid.StorageSize, "the components' sizes")
	}
	if !xslices.All(l.findingsByCheck[checkid.StorageOptMount], func(f *checks.Finding) bool { return f.Target == "" || wasTried(f) }) {
		remind(checkid.StorageOptMount, "a mailstore's /opt")
	}
	if isListed && l.isConfigured("policy.users") {
		remind(checkid.StorageSize, "policy.users")
	}
}

func (l *reminderList) addBucket(node string) {
	const name = "the S3 bucket"
	isHA := l.scope.Scenario() == checks.HA
	buckets, _ := l.scope.Settings["s3"].([]platform.Bucket)

	switch {
	case l.hasRun(checkid.S3Bucket):
		if isHA && !l.hasRun(checkid.S3Shared) {
			l.add(checkid.S3Shared, mark.Reminder{Name: "shared access to S3", Reason: "needs both mailstores"})
		}
		if (isHA || l.isConfigured("--benchmark")) && !l.hasRun(checkid.S3Throughput) {
			l.add(checkid.S3Throughput, mark.Reminder{Name: "S3's speed", Reason: `needs "s3 --benchmark"`})
		}
	case len(buckets) > 0 && buckets[0].IsFromFlags && l.hasFindingFor(checkid.S3Bucket, buckets[0].String()):
		// This machine has tried the bucket, and another finding shows what has stopped it.
	case len(buckets) > 0 && (soleserver.MayBe(l.scope, node) || l.scope.Topology.HostList != nil):
		l.add(checkid.S3Bucket, mark.Reminder{Name: name, Reason: `name the subject "s3"`})
	case len(buckets) > 0:
		l.add(checkid.S3Bucket, mark.Reminder{Name: name, Reason: "no mailstore has tried it"})
	case isHA:
		l.add(checkid.S3Bucket, neededByHA(name))
	}
}

func (l *reminderList) addLaterSettings() {
	if l.scope.Scenario() == checks.HA && !l.isConfigured("loadbalancer") {
		l.add(checkid.LoadBalancerPorts, neededByHA("the load balancer"))
	}

	for _, setting := range laterSettings {
		if l.isConfigured(setting.key) {
			l.add(setting.checkID, mark.Reminder{Name: setting.name, Reason: "possible only after the installation"})
		}
	}
}

func neededByHA(name string) mark.Reminder {
	return mark.Reminder{Name: name, Reason: "needed for HA, but not configured"}
}
