package mesh

import (
	"cmp"
	"context"
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"strings"
	"time"

	"carbonio-check/checks"
)

// maxConfigFiles limits how many entries of Consul's configuration directory are examined.
const maxConfigFiles = 500

// agentCertificate describes the certificate with which the Consul agent identifies itself to the servers.
// It is the zero value if the agent's configuration has none.
type agentCertificate struct {
	File  string    `json:"file,omitempty"`
	From  time.Time `json:"from,omitzero"`
	Until time.Time `json:"until,omitzero"`
}

// agentTLSConfig is the part of Consul's configuration that selects the agent's certificate.
type agentTLSConfig struct {
	// tlsFiles holds the settings as they were before Consul 1.12.
	tlsFiles
	TLS struct {
		Defaults    tlsFiles `json:"defaults"`
		InternalRPC tlsFiles `json:"internal_rpc"`
	} `json:"tls"`
}

type tlsFiles struct {
	CertFile string `json:"cert_file"`
}

// observeCertificate returns the validity period of the certificate that the Consul agent is configured to use.
func observeCertificate(_ context.Context, host checks.Host, _ targetWithoutParams) (agentCertificate, error) {
	file, err := findCertificateFile(host)
	if err != nil || file == "" {
		return agentCertificate{}, err
	}

	content, err := host.ReadFile(file)
	if err != nil {
		return agentCertificate{}, err
	}

	// The first certificate is the agent's own. The file may also hold its key and its CAs.
	for block, rest := pem.Decode([]byte(content)); block != nil; block, rest = pem.Decode(rest) {
		if certificate, err := x509.ParseCertificate(block.Bytes); err == nil {
			return agentCertificate{File: file, From: certificate.NotBefore, Until: certificate.NotAfter}, nil
		}
	}
	return agentCertificate{}, fmt.Errorf("%s contains no certificate", file)
}

// findCertificateFile returns the absolute path of the agent's certificate, or "" if the JSON files in its
// configuration directory have none. Carbonio's setup writes main.json. As in Consul, a later file overrides an
// earlier one.
func findCertificateFile(host checks.Host) (string, error) {
	entries, err := fs.ReadDir(host.Files, strings.TrimPrefix(consulConfigDir, "/"))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return "", err
	}

	var config agentTLSConfig
	for _, entry := range entries[:min(len(entries), maxConfigFiles)] {
		if entry.IsDir() || path.Ext(entry.Name()) != ".json" {
			continue
		}

		content, err := host.ReadFile(path.Join(consulConfigDir, entry.Name()))
		if err != nil {
			return "", err
		}
		// An invalid file keeps the agent from starting, which mesh.agent reports.
		_ = json.Unmarshal([]byte(content), &config)
	}

	file := cmp.Or(config.TLS.InternalRPC.CertFile, config.TLS.Defaults.CertFile, config.CertFile)
	if file != "" && !path.IsAbs(file) {
		return "", fmt.Errorf("the path of the certificate, %s, is not absolute", file)
	}
	return file, nil
}

// judgeCertificate returns a failure if the agent's certificate is not valid, and a warning if it expires soon.
func judgeCertificate(scope checks.Scope, result checks.LocalResult[agentCertificate]) checks.Finding {
	const day = 24 * time.Hour

	node := result.Vantage
	certificate, ok := result.Data()
	if !ok {
		return certificateCheck.UnknownFromProbe(result, node)
	}
	if certificate.File == "" {
		return certificateCheck.Skip(result, node, "no certificate file is configured for the Consul agent")
	}

	// A short-lived certificate is renewed automatically, and always expires soon.
	warnPeriod := min(time.Duration(certificateWarnSetting.Value(scope))*day, certificate.Until.Sub(certificate.From)/4)
	remaining := certificate.Until.Sub(result.At)
	expiry := certificate.Until.UTC().Format("2006-01-02 15:04 UTC")
	renew := checks.Fixf("Replace the certificate with a new one from the same CA, and restart service-discover.").
		InspectHere("openssl x509 -noout -issuer -dates -in %s", certificate.File)

	var finding checks.Finding
	switch {
	case remaining < 0:
		finding = certificateCheck.Fail(result, node, "the Consul agent's certificate expired on %s", expiry).
			WithRemedy(renew).
			CausedBy(checks.CertificateExpiryRef(certificate.File))
	case result.At.Before(certificate.From):
		finding = certificateCheck.Fail(result, node, "the Consul agent's certificate is not valid before %s",
			certificate.From.UTC().Format("2006-01-02 15:04 UTC")).
			WithRemedy(checks.Fixf("Check the clock of this node.").InspectHere("timedatectl")).
			CausedBy(checks.ClockOffsetRef(node), checks.CertificateExpiryRef(certificate.File))
	case remaining < warnPeriod:
		finding = certificateCheck.Warn(result, node, "the Consul agent's certificate expires soon, on %s", expiry).
			WithRemedy(renew)
	default:
		finding = certificateCheck.Pass(result, node, "the Consul agent's certificate is valid until %s", expiry)
	}
	return finding.WithEvidence("file", "%s", certificate.File)
}
