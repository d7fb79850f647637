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
	"carbonio-check/internal/model/headline"
	"carbonio-check/internal/read/meshdef"
)

// maxConfigFiles limits how many entries of Consul's configuration directory are examined.
const maxConfigFiles = 500

// agentCertificate describes the certificate with which the Consul agent identifies itself to the servers.
// File is empty if the agent's configuration has none.
type agentCertificate struct {
	File  string    `json:"file,omitempty"`
	From  time.Time `json:"from,omitzero"`
	Until time.Time `json:"until,omitzero"`
	// SyntaxError is the first syntax error in the agent's configuration files, if there is one.
	SyntaxError filePosition `json:",omitzero"`
}

type filePosition struct {
	File string
	Line int
}

func newFilePosition(file, content string, offset int) filePosition {
	return filePosition{File: file, Line: 1 + strings.Count(content[:max(0, offset)], "\n")}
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
	found, err := findCertificateFile(host)
	if err != nil || found.File == "" {
		return found, err
	}

	content, err := host.ReadFile(found.File)
	if err != nil {
		return agentCertificate{}, err
	}

	// The first certificate is the agent's own. The file may also hold its key and its CAs.
	for block, rest := pem.Decode([]byte(content)); block != nil; block, rest = pem.Decode(rest) {
		if certificate, err := x509.ParseCertificate(block.Bytes); err == nil {
			found.From, found.Until = certificate.NotBefore, certificate.NotAfter
			return found, nil
		}
	}
	return agentCertificate{}, fmt.Errorf("%s contains no certificate", found.File)
}

// findCertificateFile returns the certificate without its dates. Its File is empty if the JSON files in the agent's
// configuration directory name none. Carbonio's setup writes main.json. As in Consul, a later file overrides an
// earlier one.
func findCertificateFile(host checks.Host) (agentCertificate, error) {
	entries, err := fs.ReadDir(host.Files, strings.TrimPrefix(consulConfigDir, "/"))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return agentCertificate{}, err
	}

	var config agentTLSConfig
	var firstError filePosition
	for _, entry := range entries[:min(len(entries), maxConfigFiles)] {
		if entry.IsDir() {
			continue
		}

		syntaxError, err := config.readFile(host, path.Join(consulConfigDir, entry.Name()))
		if err != nil {
			return agentCertificate{}, err
		}
		firstError = cmp.Or(firstError, syntaxError)
	}

	file := cmp.Or(config.TLS.InternalRPC.CertFile, config.TLS.Defaults.CertFile, config.CertFile)
	if file != "" && !path.IsAbs(file) {
		return agentCertificate{}, fmt.Errorf("the path of the certificate, %s, is not absolute", file)
	}
	return agentCertificate{File: file, SyntaxError: firstError}, nil
}

// readFile adds the settings of a JSON file to c. It returns the position of a syntax error in a JSON or HCL file, or
// the zero value. The parser's message is dropped, because it may quote a secret.
func (c *agentTLSConfig) readFile(host checks.Host, file string) (filePosition, error) {
	switch path.Ext(file) {
	case ".json":
		// Consul ignores an empty file.
		content, err := host.ReadFile(file)
		if err != nil || content == "" {
			return filePosition{}, err
		}
		if syntaxErr, ok := errors.AsType[*json.SyntaxError](json.Unmarshal([]byte(content), c)); ok {
			return newFilePosition(file, content, int(syntaxErr.Offset)-1), nil
		}

	case ".hcl":
		// These files define services, whose checks report one that cannot be read.
		content, _ := host.ReadFile(file)
		if offset := meshdef.FindUnmatchedBracket(content); offset >= 0 {
			return newFilePosition(file, content, offset), nil
		}
	}
	return filePosition{}, nil
}

// judgeCertificate judges the agent's certificate. If Consul cannot load its configuration, the certificate that it
// will use is not known, but a problem of the one that was found still counts.
func judgeCertificate(scope checks.Scope, result checks.LocalResult[agentCertificate]) checks.Finding {
	finding := judgeCertificateDates(scope, result)

	certificate, _ := result.Data()
	position := certificate.SyntaxError
	if position.File == "" || finding.Status == checks.Fail || finding.Status == checks.Warn {
		return finding
	}
	return certificateCheck.Unknown(result, result.Vantage,
		"the Consul agent's certificate could not be checked because %s has a syntax error near line %d", position.File, position.Line).
		WithRemedy(checks.Fixf("Correct the file, because Consul cannot start with it. This command shows the error.").
			InspectHere("consul validate %s", consulConfigDir))
}

// judgeCertificateDates returns a failure if the agent's certificate is not valid, and a warning if it expires soon.
func judgeCertificateDates(scope checks.Scope, result checks.LocalResult[agentCertificate]) checks.Finding {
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
		finding = headline.Mark(finding, "Consul's certificate has expired", "Consul's certificate is valid now")
	case result.At.Before(certificate.From):
		finding = certificateCheck.Fail(result, node, "the Consul agent's certificate is not valid before %s",
			certificate.From.UTC().Format("2006-01-02 15:04 UTC")).
			WithRemedy(checks.Fixf("Check the clock of this node.").InspectHere("timedatectl")).
			CausedBy(checks.ClockOffsetRef(node), checks.CertificateExpiryRef(certificate.File))
		finding = headline.Mark(finding, "Consul's certificate is not valid yet", "Consul's certificate is valid now")
	case remaining < warnPeriod:
		finding = certificateCheck.Warn(result, node, "the Consul agent's certificate expires soon, on %s", expiry).
			WithRemedy(renew)
	default:
		finding = certificateCheck.Pass(result, node, "the Consul agent's certificate is valid until %s", expiry)
	}
	return finding.WithEvidence("file", "%s", certificate.File)
}
