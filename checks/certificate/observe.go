package certificate

import (
	"context"
	"crypto"
	"crypto/rsa"
	"crypto/sha256"
	"crypto/x509"
	"encoding/hex"
	"slices"
	"time"

	"carbonio-check/checks"
	"carbonio-check/checks/peer"
	"carbonio-check/platform/text"
)

// certFilesParams holds a certificate's purpose, and the paths of its key file and chain file.
type certFilesParams struct {
	Use   certPurpose `json:"use"`
	Key   string      `json:"key,omitempty"`
	Chain string      `json:"chain,omitempty"`
	// Name is the host name that the certificate must be valid for.
	Name string `json:"name,omitempty"`
}

// certFilesData describes a certificate file, its key file and its chain file.
// It contains nothing about the private key except which certificate the key matches.
type certFilesData struct {
	CertFormat  fileFormat        `json:"certificate"`
	ChainFormat fileFormat        `json:"chain,omitempty"`
	KeyFormat   fileFormat        `json:"key,omitempty"`
	CertDetail  fileFormatProblem `json:"of_certificate,omitzero"`
	ChainDetail fileFormatProblem `json:"of_chain,omitzero"`
	KeyDetail   fileFormatProblem `json:"of_key,omitzero"`

	// Barrier names a file that the user zextras cannot read, and the permissions that prevent it.
	// It is nil if all files are readable.
	Barrier *fileAccessDenial `json:"barrier,omitempty"`
	// CertParseErr is the error from crypto/x509 for a certificate that is valid PEM.
	CertParseErr string `json:"unread,omitempty"`
	// KeyReadErr is set if the key file could not be read although the certificate file could.
	KeyReadErr checks.ProbeError `json:"no_key,omitzero"`
	// KeyOwner is the position in the file, from 1, of the certificate that matches the key. It is 0 if none matches.
	KeyOwner int `json:"owner,omitempty"`

	Leaf *leafCertificate `json:"leaf,omitempty"`
	// Members describes the server's certificate and the CA certificates that are sent with it.
	Members []chainCertAlgorithms `json:"members,omitempty"`
	// MissingIssuer is the name of the CA whose certificate the chain lacks.
	MissingIssuer string `json:"missing,omitempty"`
	// Disordered is set if a CA's certificate precedes a certificate that the CA signed.
	Disordered bool                    `json:"disordered,omitempty"`
	Detour     *crossSignedCertificate `json:"detour,omitempty"`
	// NoCarbonioCA is set if the certificate is untrusted and no certificate of Carbonio's own CA could be read.
	NoCarbonioCA bool `json:"no_ca,omitempty"`
}

// A leafCertificate describes a server's certificate. The validity period in the embedded peer.Certificate covers the
// whole chain: it is the time during which the server's certificate and all its issuers are valid.
type leafCertificate struct {
	peer.Certificate
	// NotAfter is the expiry time of the server's certificate alone.
	NotAfter     time.Time `json:"end"`
	LifetimeDays int       `json:"life"`
	// Fingerprint is the SHA-256 hash of the certificate, in hexadecimal.
	Fingerprint string `json:"print"`
}

func (c leafCertificate) isValidAt(at time.Time) bool {
	return !at.Before(c.From) && !at.After(c.Until)
}

// outlivesChain reports whether a CA in the chain expires before the certificate, so that Until is that CA's date.
func (c leafCertificate) outlivesChain() bool { return c.Until.Before(c.NotAfter) }

// describeLeaf verifies the first certificate of the chain against the host name and the roots, and describes it.
func describeLeaf(chain []*x509.Certificate, hostname string, roots *x509.CertPool) *leafCertificate {
	cert := chain[0]
	hash := sha256.Sum256(cert.Raw)
	leaf := &leafCertificate{
		Certificate:  peer.ExamineCertificate(chain, hostname, roots),
		NotAfter:     cert.NotAfter,
		LifetimeDays: int(cert.NotAfter.Sub(cert.NotBefore).Hours() / 24),
		Fingerprint:  hex.EncodeToString(hash[:]),
	}

	// Test the key usage here, because OpenSSL verifies it and crypto/x509 does not.
	if leaf.Untrusted == "" && !allowsServerUse(cert) {
		leaf.Untrusted = "its key usage does not allow server authentication"
	}

	// An untrusted certificate has no path to a root, so only its own validity period counts.
	if leaf.Untrusted != "" {
		leaf.From, leaf.Until = cert.NotBefore, cert.NotAfter
		leaf.Starting, leaf.Ending = "", ""
	}
	return leaf
}

// allowsServerUse reports whether the certificate's key usage and extended key usage permit a TLS server.
func allowsServerUse(cert *x509.Certificate) bool {
	const tlsUsages = x509.KeyUsageDigitalSignature | x509.KeyUsageKeyEncipherment | x509.KeyUsageKeyAgreement

	usageAllows := cert.KeyUsage == 0 || cert.KeyUsage&tlsUsages != 0
	extendedUsageAllows := len(cert.ExtKeyUsage) == 0 || slices.Contains(cert.ExtKeyUsage, x509.ExtKeyUsageServerAuth)
	return usageAllows && extendedUsageAllows
}

// A chainCertAlgorithms describes the key and the signature of one certificate in a chain.
type chainCertAlgorithms struct {
	Subject string `json:"subject"`
	// Key is the public key algorithm, such as "RSA".
	Key       string `json:"key"`
	Bits      int    `json:"bits,omitempty"`
	Signature string `json:"signature"`
	Root      bool   `json:"root,omitempty"`
}

// hasUnknownSignature reports whether crypto/x509 does not implement the certificate's signature algorithm.
// The signature of a root is never verified.
func (c chainCertAlgorithms) hasUnknownSignature() bool {
	return !c.Root && c.Signature == x509.UnknownSignatureAlgorithm.String()
}

// maxChainLength limits how many certificates of a chain are followed and recorded.
const maxChainLength = 20

func observeFiles(ctx context.Context, host checks.Host, target certFilesTarget) (certFilesData, error) {
	var data certFilesData
	params := target.Ask

	certFile, err := readPEMFile(host, target.Name)
	if err != nil {
		return data, err
	}
	if params.Use == purposeToBeDeployed {
		// zmcertmgr uses only the first certificate in the file.
		certFile.keepFirstCertificate()
	}

	// Parse the file with Go's lenient PEM parser too, for two reasons. The service mesh (Consul) reads its
	// certificates with that parser. And the private key is later compared with every certificate that the parser finds
	// in the file.
	lenient, _ := peer.ParseCertificates(certFile.content)
	sent := lenient
	if params.Use != purposeMesh || len(lenient) == 0 {
		sent = certFile.parseCertificates(0)
	}

	if params.Key != "" {
		data.observeKey(host, params.Key, slices.Concat(sent, lenient[min(len(sent), len(lenient)):]))
	}

	if params.Chain != "" {
		if err := data.observeChainFile(host, params, sent); err != nil {
			return data, err
		}
	} else if len(sent) > 0 {
		data.recordChain(sent, describeLeaf(sent, params.Name, rootsTrustedByClients(host, params.Use)))
	}

	untrusted := data.Leaf != nil && data.Leaf.Untrusted != ""
	if untrusted {
		_, carbonioRoots := peer.TrustedRoots(host)
		data.NoCarbonioCA = carbonioRoots == 0
	}

	// The file may seem to lack the issuer's certificate, or the certificate that matches the private key. If OpenSSL
	// skipped a damaged PEM block, report that block as the likely cause.
	lacksIssuer := untrusted && params.Use != purposeToBeDeployed && params.Use != purposeMesh
	lacksKeyOwner := data.KeyFormat == formatPEM && data.KeyOwner == 0
	if lacksIssuer || lacksKeyOwner {
		certFile.markDamaged(certFile.skippedBlock)
		if certFile.format != formatPEM {
			data.Leaf = nil
		}
	}

	if nonRootProgramsByPurpose[params.Use] != "" {
		data.Barrier = findAccessDenial(ctx, host, params.Key, target.Name, params.Chain)
	}

	data.CertFormat = certFile.format
	data.CertParseErr = certFile.ParseErr
	data.CertDetail = fileFormatProblem{pemDamageLocation: certFile.pemDamageLocation, Holds: certFile.Holds}
	return data, nil
}

// rootsTrustedByClients returns the root certificates that the clients of a service are assumed to trust.
func rootsTrustedByClients(host checks.Host, use certPurpose) *x509.CertPool {
	// The LDAP server's only clients are Carbonio's own nodes, so use the roots that Carbonio trusts.
	if use == purposeLDAP {
		roots, _ := peer.TrustedRoots(host)
		return roots
	}
	return peer.SelfSignedRoots(host)
}

// observeChainFile examines a separate chain file as zmcertmgr would. That tool verifies the certificate against the
// chain alone, passes the chain to keytool, and deploys the certificate followed by the chain.
func (d *certFilesData) observeChainFile(
	host checks.Host, params certFilesParams, serverCerts []*x509.Certificate,
) error {
	chainFile, err := readPEMFile(host, params.Chain)
	if err != nil {
		return err
	}
	authorities := chainFile.parseCertificates(1)

	if len(serverCerts) > 0 {
		now := time.Now()
		path := buildOpenSSLPath(serverCerts[0], authorities, now)
		d.recordChain(slices.Concat(serverCerts, authorities),
			describeLeaf(path, params.Name, path.rootPool(authorities)))

		endsInExpiredCA := now.After(d.Leaf.Until) && d.Leaf.Ending == path[len(path)-1].Subject.String()
		if d.MissingIssuer != "" || endsInExpiredCA {
			d.Detour = path.findNeedlessCrossSign(authorities)
			chainFile.markDamaged(chainFile.skippedBlock)
		}
	}

	// OpenSSL 3 accepts a byte order mark but keytool does not, so the mark is an error only in the chain file.
	if _, hasMark := text.FindWrongEncodingOrBOM(chainFile.content); hasMark && chainFile.format == formatPEM {
		chainFile.format = formatByteOrderMark
	}

	d.ChainFormat = chainFile.format
	d.ChainDetail = chainFile.fileFormatProblem
	return nil
}

// recordChain records the server's certificate, and the order and the algorithms of the certificates sent with it.
func (d *certFilesData) recordChain(sent []*x509.Certificate, leaf *leafCertificate) {
	d.Leaf = leaf
	d.MissingIssuer, d.Disordered = findChainProblems(sent)

	for _, cert := range sent[:min(len(sent), maxChainLength)] {
		member := chainCertAlgorithms{
			Subject:   cert.Subject.String(),
			Key:       cert.PublicKeyAlgorithm.String(),
			Signature: cert.SignatureAlgorithm.String(),
			Root:      peer.IsSelfSigned(cert),
		}
		if key, ok := cert.PublicKey.(*rsa.PublicKey); ok {
			member.Bits = key.N.BitLen()
		}
		d.Members = append(d.Members, member)
	}
}

// observeKey records the format of the key file, and which of the certificates matches the key.
func (d *certFilesData) observeKey(host checks.Host, keyPath string, certs []*x509.Certificate) {
	keyFile, err := readPEMFile(host, keyPath)
	if err != nil {
		d.KeyReadErr = checks.ClassifyError(err)
		return
	}

	if key, ok := keyFile.parsePublicKey().(interface{ Equal(crypto.PublicKey) bool }); ok {
		d.KeyOwner = 1 + slices.IndexFunc(certs, func(cert *x509.Certificate) bool { return key.Equal(cert.PublicKey) })
	}
	d.KeyFormat = keyFile.format
	d.KeyDetail = keyFile.fileFormatProblem
}
