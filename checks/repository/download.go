package repository

import (
	"cmp"
	"context"
	"errors"
	"io/fs"
	"maps"
	"slices"
	"strings"
	"time"

	"carbonio-check/checks"
	"carbonio-check/checks/packages"
	"carbonio-check/checks/shell"
	"carbonio-check/internal/model/fault"
	"carbonio-check/internal/model/mark"
	"carbonio-check/internal/words/english"
	"carbonio-check/internal/words/errortext"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

var downloadCheck = &checks.Check{
	ID:       checks.RepositoryDownloadID,
	Title:    "The package manager can download from every configured repository",
	Headline: checks.Headline{Problem: "package downloads fail", Repair: "package downloads work again"},
	Why: "An installation or upgrade stops if apt or dnf cannot refresh one of its repositories, even an unrelated one. " +
		"The check downloads each repository's release file with the node's own proxy, credentials and trusted CAs. " +
		"It then verifies the file's signature with gpgv and the keys that the package manager would use. dnf verifies " +
		"it only if the repository has repo_gpgcheck=1.",
	Manual: "# On Ubuntu:\napt-get update --error-on=any\n# On RHEL:\ndnf makecache --refresh",
	Remedy: checks.Fixf("Make the repository reachable, or disable it if it is no longer needed."),
	Sources: []platform.Source{
		platform.SourceInstallPlaybook.WithDetail("set-repos"),
		platform.SourceManualPreliminaries,
	},
	Phases: []checks.Phase{checks.Preinstall, checks.Upgrade},
	Probes: []checks.AnyProbe{downloadProbe},
	Limits: []string{
		"No packages are downloaded, so the signatures of RPM packages are not verified.",
		"A pass mentions the signature only if every release file on that server was verified. Nothing is verified " +
			"without gpgv, for an entry with trusted=yes or allow-insecure=yes, for a keyring in GnuPG's keybox format, " +
			"or if the current user cannot read a key that apt can.",
		"The rules of apt for weak digests and for a release file's dates and size are applied, but not the rule of " +
			"Ubuntu 24.04 against short keys. Whether the user _apt can read a key is derived from owners and modes, " +
			"without access control lists.",
		"Repositories that need a plugin or another download method, such as a cloud's RHUI, s3: or ssh:, are skipped. So " +
			"is a dnf repository whose download fails while its URL has an empty or unknown variable. If Carbonio needs " +
			"a skipped repository, the report names it as not checked.",
		"The plugins of dnf are not loaded. If one changes the URLs or the login of any other repository, that repository " +
			"can fail here although dnf can use it.",
		"The fix for a refused Carbonio entry shows the documented one only if the entry has no login, and its server is " +
			"in a domain such as zextras.com. Any other server may be a mirror.",
		"An apt repository is skipped if its URL has a password and only root can read its file, because the test " +
			"would show the password in the process list. Credentials in auth.conf are used.",
	},
}

var downloadProbe = &checks.LocalProbe[downloadData]{
	Kind:    "download",
	Timeout: 20 * time.Second,
	Grace:   packages.DownloadCleanupTime,
	Root:    "the logins and client certificates of repositories are read",
	Targets: checks.ThisNode,
	Observe: observeDownloads,
	Certain: func(data downloadData) bool {
		return !slices.ContainsFunc(data.Downloads, func(download packages.Download) bool {
			return slices.Contains(faultsOfTiming, download.Fault)
		})
	},
}

// faultsOfTiming are the faults that an overloaded machine could cause.
var faultsOfTiming = []packages.DownloadFault{
	packages.FaultTimeout, packages.FaultUnreachable, packages.FaultUnresolved, packages.FaultOther,
}

type downloadData struct {
	// UID identifies the user who ran the probe.
	UID       int                 `json:"uid,omitempty"`
	Downloads []packages.Download `json:"downloads"`
	// IsImage is set if the system is only mounted, so that its package manager cannot run.
	IsImage bool `json:"image,omitempty"`
	// IsConfigRejected is set if apt cannot parse its settings or its source lists.
	IsConfigRejected bool `json:"config_rejected,omitempty"`
}

func observeDownloads(ctx context.Context, host checks.Host, _ checks.Target[checks.NoParams]) (downloadData, error) {
	downloads, err := packages.DownloadAndVerifyReleaseFiles(ctx, host, newAptVerifier(ctx, host).verify)
	switch {
	case errors.Is(err, errors.ErrUnsupported):
		return downloadData{IsImage: true}, nil
	case errors.Is(err, packages.ErrAptRejectsConfig):
		return downloadData{IsConfigRejected: true}, nil
	case err != nil && !errors.Is(err, fs.ErrNotExist):
		return downloadData{}, err
	}
	return downloadData{UID: host.Machine.UID(), Downloads: downloads}, nil
}

// nodeDownloads holds the results of one node's downloads.
type nodeDownloads struct {
	checks.LocalResult[downloadData]
	downloadData
	packageSystem
	// sources is the zero value if only the downloads were observed.
	sources nodeSources
	// configFailures are the failures of the other checks of this node's repository files.
	configFailures []checks.Finding
}

// newNodeDownloads returns a node's downloads. The parameter others holds the findings of the module's other checks on
// this node.
func newNodeDownloads(
	scope checks.Scope, result checks.LocalResult[downloadData], sources nodeSources, others []checks.Finding,
) nodeDownloads {
	data, _ := result.Data()
	return nodeDownloads{
		LocalResult:    result,
		downloadData:   data,
		packageSystem:  packageSystemFor(scope, scope.Vantage(result.Vantage)),
		sources:        sources,
		configFailures: xslices.Filter(others, func(finding checks.Finding) bool { return finding.Status == checks.Fail }),
	}
}

// judge returns a finding for each server that the node downloads from, and a group finding for each fault that several
// servers share.
func (n nodeDownloads) judge(scope checks.Scope) []checks.Finding {
	data, hasData := n.Data()

	switch {
	case scope.Vantage(n.Vantage).OS.ID == "":
		return []checks.Finding{downloadCheck.CouldNotCheck(n, n.Vantage, "the operating system is unknown")}
	case !n.isUbuntuOrRHEL():
		return []checks.Finding{downloadCheck.Skip(n, n.Vantage, "the operating system is neither Ubuntu nor RHEL")}
	case !hasData && n.ProbeError().Code == checks.CodeTimeout:
		return []checks.Finding{downloadCheck.UnknownFromProbe(n, n.Vantage).
			CausedBy(checks.DefaultRouteRef(n.Vantage), checks.ResolversRef(n.Vantage), fault.NoWebAccess.On(n.Vantage).Ref())}
	case !hasData:
		return []checks.Finding{downloadCheck.UnknownFromProbe(n, n.Vantage)}
	case data.IsImage:
		return []checks.Finding{downloadCheck.Skip(n, n.Vantage, "downloads cannot be tested with --root")}
	case data.IsConfigRejected:
		return []checks.Finding{n.judgeRejectedConfig()}
	case len(data.Downloads) == 0:
		return []checks.Finding{downloadCheck.Skip(n, n.Vantage,
			"%s is not installed, has no enabled repository, or cannot read its configuration", n.managerName())}
	}

	byServer := map[string][]packages.Download{}
	for _, download := range data.Downloads {
		byServer[download.Server] = append(byServer[download.Server], download)
	}

	var findings []checks.Finding
	var failed []failedServer
	for _, server := range slices.Sorted(maps.Keys(byServer)) {
		worst := slices.MaxFunc(byServer[server], func(a, b packages.Download) int { return cmp.Compare(n.severity(a), n.severity(b)) })
		finding := n.withUntestedRepositories(n.judgeServer(worst, byServer[server]), byServer[server])
		if finding.Status == checks.Fail || finding.Status == checks.Warn {
			failed = append(failed, failedServer{Download: worst, index: len(findings)})
		}
		findings = append(findings, finding)
	}
	return n.groupSharedRejection(n.groupSharedFaults(findings, failed), failed)
}

// withUntestedRepositories returns a server's finding, marked with those of its repositories that Carbonio needs but
// that could not be tested. The finding itself may be about another repository on that server.
func (n nodeDownloads) withUntestedRepositories(finding checks.Finding, all []packages.Download) checks.Finding {
	var names []string
	for _, download := range all {
		if download.Fault == packages.FaultUnsupported && n.isRequired(download) {
			names = append(names, download.Name)
		}
	}

	if names = xslices.SortedUnique(names); len(names) > 0 {
		finding.Marks.SetOmission(mark.Omission{
			Name:   english.ByCount(len(names), "the repository ", "the repositories ") + listInSentence(names),
			Reason: "only " + n.managerName() + " itself can test such URLs",
		})
	}
	return finding
}

// entryOfDownload returns as much of an entry as a download shows, which is enough to tell its vendor.
func entryOfDownload(download packages.Download) repoEntry {
	return repoEntry{File: download.File, ID: download.Name, URIs: []string{download.Server}}
}

// isRequired reports whether the repository has Carbonio's packages, or packages that those depend on.
func (n nodeDownloads) isRequired(download packages.Download) bool {
	isMirror := download.File != "" && download.File == n.sources.CarbonioMirror
	return entryOfDownload(download).providesCarbonioOrPostgres() || isMirror || requiredRepoIDPattern.MatchString(download.Name)
}

// judgeRejectedConfig returns the failure for an apt that does not start. The other checks explain it if a source list is
// at fault, but they do not read apt's settings.
func (n nodeDownloads) judgeRejectedConfig() checks.Finding {
	causes := xslices.Map(n.configFailures, func(failure checks.Finding) checks.FindingRef {
		return failure.Check.Ref(failure.Target)
	})

	return downloadCheck.Fail(n, n.Vantage, "apt cannot download packages because its configuration has an error").
		WithRemedy(checks.Fixf("Correct the configuration file that the following command reports as faulty.").
			InspectHere("apt-get update --print-uris")).
		CausedBy(causes...)
}

// severity orders the results of the repositories on one server. The most severe one decides the server's finding.
func (n nodeDownloads) severity(download packages.Download) int {
	switch {
	case download.Fault == packages.FaultUnsupported, download.Fault == packages.FaultSecretURL:
		return 0
	case download.Fault == "" && n.rejectionOf(download) == "":
		return 1
	case download.Fault == packages.FaultLocal:
		return 2
	case download.IsOptional:
		return 3
	case download.Fault == "":
		return 4
	}
	return 5
}

// judgeServer returns the finding for a server, given the results of all its repositories and the worst of them.
func (n nodeDownloads) judgeServer(worst packages.Download, all []packages.Download) checks.Finding {
	server, manager := worst.Server, n.managerName()
	mayNeedRoot := worst.Fault == packages.FaultDenied || worst.Fault == packages.FaultCertificate
	isVerified := xslices.All(all, func(download packages.Download) bool { return download.Signature != nil })

	switch {
	case n.rejectionOf(worst) != "":
		return n.judgeRejection(worst, all)
	case worst.Fault == "" && isVerified:
		return downloadCheck.Pass(n, server, "%s can download from %s%s, and the signature is valid", manager, server, throughProxy(worst))
	case worst.Fault == "":
		return downloadCheck.Pass(n, server, "%s can download from %s%s", manager, server, throughProxy(worst))
	case worst.Fault == packages.FaultUnsupported:
		return downloadCheck.Skip(n, server, "carbonio-check cannot test the kind of URL that %s uses", worst.File)
	case worst.Fault == packages.FaultSecretURL:
		return downloadCheck.Skip(n, server,
			"the download was not tested, because other users could see the password from %s in the process list", worst.File)
	case worst.Fault == packages.FaultLocal:
		return downloadCheck.CouldNotCheck(n, server, "%s reported %s", n.managerName(), errortext.Quote(worst.Error)).
			CausedBy(checks.FreeSpaceRef("/tmp"), checks.FreeSpaceRef("/"))
	case mayNeedRoot && n.UID != 0:
		return downloadCheck.Unknown(n, server,
			"the download from %s may need credentials or a certificate that only root can read, so run "+
				"carbonio-check as root", server).
			Got("%s", worst.Error)
	}

	affected := xslices.Filter(all, func(download packages.Download) bool { return download.Fault == worst.Fault })
	names := xslices.SortedUnique(xslices.Map(affected, func(download packages.Download) string { return download.Name }))

	verdict := downloadCheck.Fail
	if worst.IsOptional {
		verdict = downloadCheck.Warn
	}
	finding := verdict(n, server, "%s cannot download from %s%s because %s", manager, server, throughProxy(worst), describeFault(worst)).
		WithEvidence("repositories", "%s in %s", listNames(names), worst.File).
		CausedBy(n.possibleCauses(worst)...).
		WithRemedy(n.correctAddressRemedy(worst).Or(n.faultRemedy(worst)))
	finding.MayBeConsequence = worst.IsOptional
	if worst.Error != "" {
		finding = finding.Got("%s", worst.Error)
	}
	return finding
}

func throughProxy(download packages.Download) string {
	if download.Proxy == "" {
		return ""
	}

	switch download.Fault {
	case packages.FaultUnresolved, packages.FaultRefused, packages.FaultUnreachable, packages.FaultProxyLogin:
		// The description of these faults already calls it the proxy.
		return " via " + download.Proxy
	}
	return " through the proxy " + download.Proxy
}

// describeFault returns the fault as a clause that can follow "because".
func describeFault(download packages.Download) string {
	peer := "the server"
	if download.Proxy != "" {
		peer = "the proxy"
	}

	clauses := map[packages.DownloadFault]string{
		packages.FaultUnresolved:  peer + "'s name does not resolve",
		packages.FaultRefused:     peer + " refused the connection",
		packages.FaultUnreachable: peer + " is unreachable",
		packages.FaultTimeout:     "the request timed out",
		packages.FaultProxyLogin:  "the proxy requires valid credentials",
		packages.FaultCertificate: "TLS certificate validation failed",
		packages.FaultDenied:      "access was denied",
		packages.FaultMissing:     "the repository was not found on the server",
		packages.FaultWebPage:     "it received a web page instead of the release file",
	}
	return cmp.Or(clauses[download.Fault], "the request failed")
}

// isConnectionFault reports whether no connection to the server, or to the proxy if there is one, was established.
func isConnectionFault(kind packages.DownloadFault) bool {
	return kind == packages.FaultUnresolved || kind == packages.FaultRefused || kind == packages.FaultUnreachable
}

// possibleCauses returns the findings that would explain a failed download.
func (n nodeDownloads) possibleCauses(download packages.Download) []checks.FindingRef {
	var causes []checks.FindingRef
	kind := download.Fault

	if kind == packages.FaultUnresolved || kind == packages.FaultUnreachable || kind == packages.FaultTimeout {
		causes = append(causes, checks.DefaultRouteRef(n.Vantage))
	}
	if kind == packages.FaultUnresolved || kind == packages.FaultTimeout {
		causes = append(causes, checks.ResolversRef(n.Vantage))
	}
	if download.Proxy == "" && (isConnectionFault(kind) || kind == packages.FaultTimeout) {
		causes = append(causes, checks.OutboundRef(download.Server), fault.NoWebAccess.On(n.Vantage).Ref())
	}
	if kind == packages.FaultCertificate {
		causes = append(causes, checks.ClockOffsetRef(n.Vantage))
	}

	// A wrong suite or URL in the file makes the server deny that the repository exists.
	if kind == packages.FaultMissing || kind == packages.FaultDenied || kind == packages.FaultOther {
		for _, failure := range n.configFailures {
			if file, _, _ := strings.Cut(failure.Target, ":"); file == download.File {
				causes = append(causes, failure.Check.Ref(failure.Target))
			}
		}
	}
	return causes
}

func (n nodeDownloads) faultRemedy(download packages.Download) checks.Remedy {
	file := cmp.Or(download.File, "the package sources")

	switch {
	case isFaultOfProxy(download):
		return n.proxyRemedy(download)
	case download.Fault == packages.FaultCertificate:
		return certificateRemedy
	case download.Fault == packages.FaultMissing:
		return checks.Fixf("Correct the repository's entry in %s, or disable the entry if it is no longer needed.", file)
	case download.Proxy != "":
		return checks.Fixf("Allow access to %s through the proxy %s, or correct or disable the repository's entry in %s.",
			download.Server, download.Proxy, file)
	case download.Fault == packages.FaultDenied:
		return checks.Fixf("Check the credentials or the subscription for this repository. Alternatively, correct or "+
			"disable its entry in %s.", file)
	}
	return checks.Fixf("Make sure that this node can reach %s, or change the entry in %s to a working mirror. "+
		"Disable the entry if it is no longer needed.", download.Server, file)
}

var certificateRemedy = checks.Fixf("If a private CA issued the certificate, copy the CA certificate to %s and update "+
	"the trust store. Private CAs are common with mirrors and with firewalls or proxies that inspect TLS. If no private "+
	"CA is involved, the repository server needs a valid certificate.",
	shell.PerOS(shell.Sentencef("/usr/local/share/ca-certificates as a .crt file"), shell.Sentencef("/etc/pki/ca-trust/source/anchors"))).
	RunHere("%s", shell.PerOS(shell.Commandf("update-ca-certificates"), shell.Commandf("update-ca-trust"))).
	Repeatable()

func (n nodeDownloads) proxyRemedy(download packages.Download) checks.Remedy {
	places := shell.PerOS(shell.Commandf("/etc/apt/apt.conf /etc/apt/apt.conf.d"), shell.Commandf("/etc/dnf/dnf.conf /etc/yum.repos.d"))
	return checks.Fixf("Make sure that this node can use the proxy %s. If the proxy setting is wrong, correct or "+
		"remove it. The following command lists the files that mention a proxy.", download.Proxy).
		InspectHere("grep -rils proxy /etc/environment %s", places)
}

// isFaultOfProxy reports whether the download failed before the proxy contacted the server.
func isFaultOfProxy(download packages.Download) bool {
	return download.Proxy != "" && (isConnectionFault(download.Fault) || download.Fault == packages.FaultProxyLogin)
}

// A failedServer is the worst result of a server, with the index of the server's finding.
type failedServer struct {
	packages.Download
	index int
}

// groupSharedFaults returns the findings with a group finding added for each fault that is not a fault of one server: a
// broken proxy, a CA that the node does not trust, or a firewall that blocks several servers.
func (n nodeDownloads) groupSharedFaults(findings []checks.Finding, failed []failedServer) []checks.Finding {
	manager := n.managerName()
	proxyWorks := slices.ContainsFunc(n.Downloads, func(d packages.Download) bool { return d.Proxy != "" && d.Fault == "" })

	var ofProxy, ofTrust, ofNetwork []failedServer
	for _, server := range failed {
		switch {
		case server.Fault == packages.FaultCertificate:
			ofTrust = append(ofTrust, server)
		case isFaultOfProxy(server.Download), server.Proxy != "" && !proxyWorks && server.Fault != packages.FaultMissing:
			ofProxy = append(ofProxy, server)
		case server.Proxy == "" && (isConnectionFault(server.Fault) || server.Fault == packages.FaultTimeout):
			ofNetwork = append(ofNetwork, server)
		}
	}

	addGroup := func(members []failedServer, group checks.Finding) {
		group = group.AsGroup()
		if members[0].Error != "" {
			group = group.Got("%s", members[0].Error)
		}
		for _, member := range members {
			findings[member.index] = findings[member.index].InGroup(group)
		}
		findings = append(findings, group)
	}

	if len(ofProxy) > 1 || len(ofProxy) == 1 && isFaultOfProxy(ofProxy[0].Download) {
		first := ofProxy[0].Download
		addGroup(ofProxy, downloadCheck.Fail(n, checks.PackageProxyRef(n.Vantage).Target(),
			"%s cannot download anything via %s because %s", manager, first.Proxy, describeFault(first)).
			WithRemedy(n.proxyRemedy(first)))
	}
	if len(ofTrust) > 1 {
		addGroup(ofTrust, downloadCheck.Fail(n, checks.ServiceTarget("certificates", n.Vantage),
			"%s does not accept the TLS certificates of %s", manager, listServers(ofTrust)).
			WithRemedy(certificateRemedy))
	}
	if len(ofNetwork) > 1 {
		addGroup(ofNetwork, downloadCheck.Fail(n, checks.ServiceTarget("connections", n.Vantage),
			"%s cannot connect to the repository servers %s", manager, listServers(ofNetwork)).
			CausedBy(fault.NoWebAccess.On(n.Vantage).Ref()).
			WithRemedy(checks.Fixf("Allow outbound connections to the repository servers in the firewall, or configure a proxy "+
				"or a mirror for %s. "+
				"Disable any repository that is no longer needed.", manager)))
	}
	return findings
}

func listServers(servers []failedServer) string {
	return listInSentence(xslices.Map(servers, func(server failedServer) string { return server.Server }))
}
