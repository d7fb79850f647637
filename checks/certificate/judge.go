package certificate

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/peer"
	"carbonio-check/internal/judge/mailsetup"
	"carbonio-check/internal/judge/summary"
	"carbonio-check/internal/model/headline"
	"carbonio-check/internal/model/issuer"
	"carbonio-check/internal/model/mark"
	"carbonio-check/internal/model/programs"
	"carbonio-check/internal/remedy/permissions"
	"carbonio-check/platform"
)

type (
	certFilesResult = checks.ProbeResult[certFilesParams, certFilesData]
	portResult      = checks.ProbeResult[portParams, portData]
)

func judge(scope checks.Scope, observations checks.Observations) ([]checks.Finding, []checks.Cluster) {
	var findings []checks.Finding
	issuers := issuersInUse(observations)
	withoutTLS := findServicesWithoutTLS(observations)

	nodes := groupByNode(scope, observations)

	for result := range filesProbe.Results(observations) {
		for _, finding := range nodes[result.Vantage].judgeFiles(result, issuers) {
			if service := result.Target.Ask.Use.presentingService(); withoutTLS[serviceOnNode{service, result.Vantage}] {
				finding = asCauseOfService(finding, service, scope.Vantage(result.Vantage).OS)
			}
			findings = append(findings, finding)
		}
	}

	for _, node := range nodes {
		linkMismatchedCopies(findings, node.files)
	}

	for _, result := range portResults(observations) {
		for _, finding := range nodes[result.Vantage].judgePort(result) {
			if finding.Status == checks.Fail || finding.Status == checks.Unknown {
				finding = finding.CausedBy(portCauses(result)...)
			}
			if data, _ := result.Data(); finding.Status == checks.Unknown && data.Leaf == nil {
				finding.Units = []string{result.Target.Ask.Use.unit()}
			}
			findings = append(findings, finding)
		}
	}

	for result := range renewalProbe.Results(observations) {
		findings = append(findings, nodes[result.Vantage].judgeRenewal(result))
	}

	// The key, chain and host name checks apply only to some certificates. If one of these checks produced no finding
	// for a node that has certificate files, add a "skipped" finding for that node.
	for _, vantage := range scope.Vantages {
		node := vantage.Node
		for _, check := range []*checks.Check{keyCheck, chainCheck, hostnamesCheck} {
			isJudged := func(f checks.Finding) bool { return f.Check == check && f.Vantage == node }
			if len(nodes[node].files) > 0 && !slices.ContainsFunc(findings, isJudged) {
				findings = append(findings,
					check.Skip(checks.Unobserved(node), node, "this check does not apply to any certificate on this node"))
			}
		}
	}
	return findings, nil
}

// issuersInUse returns the set of issuers of all observed service certificates, on any node.
func issuersInUse(observations checks.Observations) map[string]bool {
	issuers := map[string]bool{}
	for result := range filesProbe.Results(observations) {
		if data, _ := result.Data(); data.Leaf != nil && result.Target.Ask.Use != purposeCarbonioCA {
			issuers[data.Leaf.Issuer] = true
		}
	}
	for _, result := range portResults(observations) {
		if data, _ := result.Data(); data.Leaf != nil {
			issuers[data.Leaf.Issuer] = true
		}
	}
	return issuers
}

// applicableChecks returns the checks that apply to the files of a certificate with the given use.
func applicableChecks(use certPurpose) []*checks.Check {
	applicable := []*checks.Check{pemCheck, expiryCheck, strengthCheck}
	if use != purposeCarbonioCA && use != purposeMesh {
		applicable = append(applicable, keyCheck, chainCheck)
	}
	if use == purposeToBeDeployed {
		applicable = append(applicable, hostnamesCheck)
	}
	return applicable
}

// judgeFiles returns the findings of every check that applies to one certificate's files.
func (n nodeCertificates) judgeFiles(result certFilesResult, issuers map[string]bool) []checks.Finding {
	certFile := result.Target.Name
	data, ok := result.Data()

	var findings []checks.Finding
	for _, check := range applicableChecks(result.Target.Ask.Use) {
		switch {
		case !ok:
			findings = append(findings, check.UnknownFromProbe(result, certFile))
		case check == pemCheck:
			findings = append(findings, n.judgeFormats(result, data)...)
		case data.Leaf == nil:
			findings = append(findings, check.Unknown(result, certFile, "%s cannot be read", certFile))
		case check == expiryCheck:
			findings = append(findings, n.withEffectsOfExpiry(judgeFileExpiry(n, result, data, issuers), result))
		case check == strengthCheck:
			findings = append(findings, n.withEffectsOfStrength(n.withDeployment(judgeStrength(result, data), result.Target.Ask.Use), result))
		case check == keyCheck:
			findings = append(findings, n.withDeployment(n.withKeyOfCopy(judgeKey(result, data), result), result.Target.Ask.Use))
		case check == chainCheck:
			finding := n.withDeployment(judgeChain(result, data), result.Target.Ask.Use)
			if data.Leaf.isFromStagingCA() {
				finding = n.reportStagingCA(result, data)
			}
			findings = append(findings, n.withEffectsOfChain(finding, result).CausedBy(data.mismatchRefs(certFile)...))
		case check == hostnamesCheck:
			findings = append(findings, judgeNewHostnames(n.scope, result, data.Leaf).CausedBy(data.mismatchRefs(certFile)...))
		}
	}
	return findings
}

func judgeKey(result certFilesResult, data certFilesData) checks.Finding {
	certFile, keyFile := result.Target.Name, result.Target.Ask.Key

	switch {
	case keyFile == "":
		return keyCheck.Skip(result, certFile, "no private key is configured for %s", certFile)
	case data.Barrier != nil && (data.KeyOwner == 1 || data.KeyReadErr.Code == checks.CodePermissionDenied):
		return judgeAccessDenial(result, *data.Barrier)
	case data.KeyReadErr != checks.ProbeError{}:
		return keyCheck.Unknown(result, certFile, "could not read the private key because %s", data.KeyReadErr)

	case data.KeyFormat == formatEncryptedKey:
		return keyCheck.Fail(result, certFile, "the private key %s for %s has a passphrase", keyFile, certFile).
			WithRemedy(removePassphraseRemedy(certFile, result.Target.Ask))
	case data.KeyFormat == formatUnparsableKey:
		return keyCheck.Unknown(result, certFile,
			"the private key %s is damaged or has a type that carbonio-check cannot read", keyFile).
			WithRemedy(checks.Fixf("Check the key with OpenSSL.").InspectHere("openssl pkey -check -noout -in %s", keyFile))
	case data.KeyFormat != formatPEM:
		return keyCheck.Unknown(result, certFile, "the private key %s cannot be read", keyFile).
			CausedBy(pemCheck.Ref(keyFile))

	case data.KeyOwner == 1:
		return keyCheck.Pass(result, certFile, "the private key %s matches %s", keyFile, certFile)
	case data.KeyOwner > 1:
		remedy := checks.Fixf("In %s, put the server certificate before the CA certificates.", certFile)
		return keyCheck.Fail(result, certFile,
			"the private key matches certificate %d in %s, but services use the first certificate in the file", data.KeyOwner, certFile).
			WithRemedy(remedy)
	}

	remedy := checks.Fixf("Find the key that was used for the certificate request. If the key is correct, both commands print the same output.").
		InspectHere("openssl x509 -noout -pubkey -in %s\nopenssl pkey -pubout -in %s", certFile, keyFile)
	finding := keyCheck.Fail(result, certFile, "the private key %s does not match %s", keyFile, certFile).
		WithRemedy(remedy)
	return headline.Mark(finding, "certificate and key do not match", "certificate and key match now")
}

// judgeAccessDenial returns the finding for a file that the user zextras cannot read.
// Before deployment this is only a warning, because the file may still be copied to a readable place.
func judgeAccessDenial(result certFilesResult, barrier fileAccessDenial) checks.Finding {
	certFile := result.Target.Name
	use := result.Target.Ask.Use
	program := nonRootProgramsByPurpose[use]

	finding := keyCheck.Fail(result, certFile,
		"the user zextras cannot read %s, so %s will fail at its next start", barrier.File, program)
	if use == purposeToBeDeployed {
		finding = keyCheck.Warn(result, certFile,
			"the user zextras cannot read %s, so %s cannot deploy the file from that location", barrier.File, program)
	}

	denied := barrier.DeniedAt
	finding = finding.Got("%s", fmt.Sprintf("%s %s %s", barrier.Mode, barrier.Owner, denied))

	// A file elsewhere may belong to another service, which must keep it.
	target := barrier.Target.Or(denied)
	if target.ForeignLink == "" && !strings.HasPrefix(target.Path, "/opt/zextras/") {
		return finding.WithRemedy(checks.Fixf("Copy the files to a directory that the user zextras can read, and make that user their owner."))
	}

	change := permissions.Change{Targets: []permissions.Target{target}, Owner: "zextras", Group: "zextras", Mode: "u+rX"}
	return finding.WithRemedy(change.Remedy(checks.Fixf("Make the user zextras the owner of %s.", denied)))
}

func judgeChain(result certFilesResult, data certFilesData) checks.Finding {
	certFile := result.Target.Name
	params := result.Target.Ask
	chainFile := cmp.Or(params.Chain, certFile)

	untrusted := data.Leaf.Untrusted != ""
	chainUnreadable := params.Chain != "" && (data.ChainFormat != formatPEM || data.ChainDetail.ParseErr != "")

	switch {
	case params.Use == purposeToBeDeployed && params.Chain == "":
		return chainCheck.Skip(result, certFile, "no chain file is configured for %s", certFile)
	case untrusted && chainUnreadable:
		return chainCheck.Unknown(result, certFile, "the chain file %s cannot be read", params.Chain).
			CausedBy(pemCheck.Ref(params.Chain))
	case data.Detour != nil:
		remedy := checks.Fixf("Remove the cross-signed certificate from %s. It is the PEM block that ends with %s.",
			chainFile, data.Detour.Base64Tail)
		return chainCheck.Fail(result, certFile,
			"%s lists a cross-signed certificate before a root certificate that has the same name, so zmcertmgr rejects the chain",
			chainFile).
			Got("%s, signed by %s", data.Detour.Subject, data.Detour.Issuer).
			WithRemedy(remedy)

	case untrusted && data.NoCarbonioCA && isCarbonioCA(data.Leaf.Issuer):
		return chainCheck.Unknown(result, certFile, "Carbonio's internal CA certificate cannot be read").
			CausedBy(pemCheck.Ref(carbonioCAPath))
	case untrusted && data.MissingIssuer != "":
		finding := chainCheck.Fail(result, certFile, "a CA certificate is missing from %s", chainFile).
			WithEvidence("missing", "%s", data.MissingIssuer)
		return headline.Mark(finding, "certificate chain lacks a CA", "certificate chain is complete now")
	case untrusted && slices.ContainsFunc(data.Members, chainCertAlgorithms.hasUnknownSignature):
		return chainCheck.Unknown(result, certFile,
			"%s has a signature that carbonio-check cannot verify, such as RSA-PSS with an unusual salt length", chainFile).
			WithRemedy(checks.Fixf("Verify the chain with OpenSSL.").
				InspectHere("openssl verify -CAfile %s %s", chainFile, certFile))
	case untrusted:
		finding := chainCheck.Fail(result, certFile, "clients will not trust %s", certFile).Got("%s", data.Leaf.Untrusted)
		return headline.Mark(finding, "clients will not trust the certificate", "the certificate is trusted now")
	case data.Disordered:
		return chainCheck.Warn(result, certFile,
			"the certificates in %s are in the wrong order, so strict clients reject them", chainFile).
			Want("each certificate followed by its issuer")
	}

	return chainCheck.Pass(result, certFile, "%s has a complete chain (issuer: %s)", certFile, data.Leaf.Issuer).
		WithEvidence("issuer", "%s", data.Leaf.Issuer)
}

func (c leafCertificate) isFromStagingCA() bool { return issuer.IsStaging(c.Issuer) }

// reportStagingCA returns the finding for a test certificate. It fails if its chain does, but completing the chain would
// not help, because no client has the root.
func (n nodeCertificates) reportStagingCA(result certFilesResult, data certFilesData) checks.Finding {
	leaf := *data.Leaf
	certFile := result.Target.Name

	remedy := checks.Fixf("Request the certificate again without the option for staging, such as --staging or --test-cert, " +
		"and deploy it in the same way.")
	if lineage, found := n.findLineage(leaf); found {
		remedy = n.certbotRemedy(lineage)
	}

	report := chainCheck.Warn
	if judgeChain(result, data).Status == checks.Fail {
		report = chainCheck.Fail
	}
	return report(result, certFile, "clients will not trust %s, because it is a test certificate from a staging CA", certFile).
		WithEvidence("issuer", "%s", leaf.Issuer).
		WithRemedy(remedy)
}

// judgeHostnames judges whether the certificate is valid for the webmail's public name.
// The argument leaf, the server's certificate, is nil if a port presented no certificate.
func judgeHostnames(scope checks.Scope, basis checks.Basis, target string, leaf *leafCertificate) checks.Finding {
	publicName, problem := scope.Topology.WebmailHostname()
	if problem != "" {
		return hostnamesCheck.Skip(basis, target, "%s", problem)
	}
	return judgeHostname(basis, target, leaf, publicName)
}

// judgeNewHostnames is like judgeHostnames for a certificate that is not deployed yet, whose name may also come from the
// setting public_name.
func judgeNewHostnames(scope checks.Scope, result certFilesResult, leaf *leafCertificate) checks.Finding {
	finding := judgeHostnames(scope, result, result.Target.Name, leaf)
	if finding.Status != checks.Skip {
		return finding
	}
	if stated := mailsetup.Stated(scope).PublicName; stated != "" && stated == result.Target.Ask.Name {
		return judgeHostname(result, result.Target.Name, leaf, stated)
	}

	finding.Marks.SetReminder(mark.Reminder{Name: "the certificate's names", Reason: "set public_name"})
	return finding
}

func judgeHostname(basis checks.Basis, target string, leaf *leafCertificate, publicName string) checks.Finding {
	switch {
	case leaf == nil:
		finding := hostnamesCheck.Unknown(basis, target, "%s presented no certificate", target)
		if !basis.Proof().IsComplete() {
			finding = hostnamesCheck.UnknownFromProbe(basis, target)
		}
		finding.IsSymptom = true
		return finding
	case !leaf.Misnamed:
		return hostnamesCheck.Pass(basis, target, "%s is valid for %s (issued for %s)",
			describeCertificate(target), publicName, summary.List(leaf.Names))
	}

	return hostnamesCheck.Fail(basis, target, "%s is not valid for %s", describeCertificate(target), publicName).
		Got("%s", strings.Join(leaf.Names, ", ")).
		Want("%s", publicName).
		WithRemedy(requestCertificateRemedy(publicName))
}

// judgeStrength returns a failure for the first weak key or signature in the certificate chain. It ignores the
// signature of a root certificate, because clients never verify that signature.
func judgeStrength(result certFilesResult, data certFilesData) checks.Finding {
	certFile := result.Target.Name

	for _, member := range data.Members {
		var finding checks.Finding
		switch {
		case member.Key == "RSA" && member.Bits < 2048:
			finding = strengthCheck.Fail(result, certFile,
				"%s has a %d-bit RSA key, but current clients require at least 2048 bits", certFile, member.Bits).
				Got("a %d-bit RSA key", member.Bits).
				Want("at least 2048 bits")
		case !member.Root && (strings.Contains(member.Signature, "SHA1") || strings.Contains(member.Signature, "MD5")):
			finding = strengthCheck.Fail(result, certFile,
				"%s is signed with %s, which current clients reject", certFile, member.Signature).
				Got("%s", member.Signature).
				Want("SHA-256 or better")
		default:
			continue
		}

		return finding.WithEvidence("subject", "%s", member.Subject)
	}
	return strengthCheck.Pass(result, certFile, "%s has strong keys and signatures", certFile)
}

// judgePort judges the certificate that a port presents.
func (n nodeCertificates) judgePort(result portResult) []checks.Finding {
	socket := result.Target.Name
	params := result.Target.Ask
	data, ok := result.Data()

	var findings []checks.Finding
	if params.Number == httpsPort {
		findings = n.judgePublicName(result, data.Leaf)
	}

	switch {
	case !ok:
		return append(findings, servedCertificateCheck.UnknownFromProbe(result, socket))
	case data.Contact.State == peer.Refused:
		return append(findings, servedCertificateCheck.Skip(result, socket, "nothing is listening on %s", socket))
	case data.NoTLS:
		return append(findings, servedCertificateCheck.Skip(result, socket, "%s does not offer TLS", socket))
	case data.Leaf == nil:
		return append(findings, servedCertificateCheck.CouldNotCheck(result, socket, "%s %s", socket, data.Contact))
	case params.Use == purposeMailbox:
		return append(findings,
			n.judgeMailboxExpiry(result, *data.Leaf),
			servedCertificateCheck.Skip(result, socket,
				"carbonio-check does not read the mailbox keystore, so only %s checks this certificate", expiryCheck.ID))
	}
	return append(findings, n.judgeServedCertificate(result, *data.Leaf))
}

// portCauses returns the findings that would explain why a port presents no certificate, or a wrong one.
// While the service's unit is down, a certificate on its port belongs to another program.
func portCauses(result portResult) []checks.FindingRef {
	node, params := result.Vantage, result.Target.Ask

	var causes []checks.FindingRef
	for _, service := range tlsPortsByComponent {
		if service.use == params.Use {
			causes = programs.PortOwnerRefs(node, platform.Port{Number: params.Number, Component: service.components[0]})
		}
	}

	if data, ok := result.Data(); ok && data.Leaf == nil {
		// LDAPS is optional, so only slapd's main port has a finding.
		const ldapPort = 389
		port := params.Number
		if params.Use == purposeLDAP {
			port = ldapPort
		}
		causes = append(causes, checks.LocalPortRef(node, port))
	}
	return causes
}

// mismatchRefs returns the finding on the key, if that was read and does not belong to the file's first certificate.
// The file is then usually the wrong one, which explains its names and its chain too.
func (d certFilesData) mismatchRefs(certFile string) []checks.FindingRef {
	if d.KeyFormat != formatPEM || d.KeyOwner == 1 {
		return nil
	}
	return []checks.FindingRef{keyCheck.Ref(certFile)}
}

// presentingService returns the service that presents this kind of certificate to clients.
// For a mail domain's certificate, that is the proxy.
func (u certPurpose) presentingService() certPurpose {
	if u == purposeMailDomain || u == purposeCertbot {
		return purposeProxy
	}
	return u
}

// describeCertificate returns the phrase for the certificate of a target, which is a file or a host and port.
func describeCertificate(target string) checks.Text {
	if strings.Contains(target, ":") && !strings.Contains(target, "/") {
		return checks.Textf("the certificate on %s", target)
	}
	return checks.Textf("the certificate in %s", target)
}
