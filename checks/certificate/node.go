package certificate

// This file relates the certificates of one node to each other.

import (
	"crypto/x509"
	"slices"

	"carbonio-check/checks"
)

// nodeCertificates holds the results for the certificate files and the TLS ports of one node.
type nodeCertificates struct {
	scope checks.Scope
	name  string
	files []certFilesResult
	ports []portResult
	// platformFiles are the files of all nodes.
	platformFiles []certFilesResult
}

func groupByNode(scope checks.Scope, observations checks.Observations) map[string]nodeCertificates {
	platformFiles := slices.Collect(filesProbe.Results(observations))

	nodes := map[string]nodeCertificates{}
	for _, vantage := range scope.Vantages {
		nodes[vantage.Node] = nodeCertificates{scope: scope, name: vantage.Node, platformFiles: platformFiles}
	}

	for _, result := range platformFiles {
		node, isOfPlatform := nodes[result.Vantage]
		if !isOfPlatform {
			// The control node has the files of a new certificate.
			node = nodeCertificates{scope: scope, name: result.Vantage, platformFiles: platformFiles}
		}
		node.files = append(node.files, result)
		nodes[result.Vantage] = node
	}
	for _, result := range portResults(observations) {
		node := nodes[result.Vantage]
		node.ports = append(node.ports, result)
		nodes[result.Vantage] = node
	}
	return nodes
}

// A deployedFile is a certificate file that could be read.
type deployedFile struct {
	certFilesData
	result certFilesResult
	path   string
	use    certPurpose
}

// readableFiles returns the files that hold a certificate for one of the purposes.
func (n nodeCertificates) readableFiles(uses ...certPurpose) []deployedFile {
	var files []deployedFile
	for _, result := range n.files {
		if data, _ := result.Data(); data.Leaf != nil && slices.Contains(uses, result.Target.Ask.Use) {
			files = append(files, deployedFile{data, result, result.Target.Name, result.Target.Ask.Use})
		}
	}
	return files
}

// findFile returns the first readable file for one of the purposes that satisfies the condition.
func (n nodeCertificates) findFile(fits func(deployedFile) bool, uses ...certPurpose) (deployedFile, bool) {
	for _, file := range n.readableFiles(uses...) {
		if fits(file) {
			return file, true
		}
	}
	return deployedFile{}, false
}

// isAcceptable reports whether clients would accept the certificate for one of its names.
func (f deployedFile) isAcceptable() bool {
	return f.Leaf.isValidAt(f.result.At) && f.Leaf.Untrusted == "" && !f.Leaf.isFromStagingCA()
}

// covers reports whether the certificate is valid for the host name.
func (c leafCertificate) covers(name string) bool {
	return (&x509.Certificate{DNSNames: c.Names}).VerifyHostname(name) == nil || slices.Contains(c.Names, name)
}

// hasNamesOf reports whether two certificates are for the same hosts, as a certificate and its renewal are.
func (c leafCertificate) hasNamesOf(other leafCertificate) bool {
	return len(c.Names) > 0 && slices.Equal(slices.Sorted(slices.Values(c.Names)), slices.Sorted(slices.Values(other.Names)))
}
