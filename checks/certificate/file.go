package certificate

import (
	"cmp"
	"crypto"
	"crypto/x509"
	"encoding/asn1"
	"encoding/base64"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/peer"
	"carbonio-check/platform/text"
)

// A fileFormat is the encoding of a certificate or key file, or the reason why the file cannot be used.
type fileFormat string

const (
	formatMissing      fileFormat = "missing"
	formatEmpty        fileFormat = "empty"
	formatPEM          fileFormat = "pem"
	formatWrongPEMType fileFormat = "other pem" // The file is valid PEM but holds the wrong type of object.
	// The file starts with a byte order mark, which the program that reads it rejects.
	formatByteOrderMark fileFormat = "marked"
	formatDER           fileFormat = "der"
	formatPKCS12        fileFormat = "pkcs12"
	formatUnknown       fileFormat = "unknown"
	formatEncryptedKey  fileFormat = "encrypted" // The private key is protected by a passphrase.
	formatUnparsableKey fileFormat = "unread"    // The private key is valid PEM, but crypto/x509 cannot parse it.
)

// fileFormatProblem explains why a file is not in the expected format.
type fileFormatProblem struct {
	pemDamageLocation
	// Holds is the type of object that was found in the file instead of the expected PEM block.
	Holds cryptoObjectKind `json:"holds,omitempty"`
	// ParseErr is the error from crypto/x509 for a certificate that is valid PEM.
	ParseErr string `json:"unread,omitempty"`
}

// A pemFile is a file that is expected to be in PEM format.
// Its parse methods record the file's real format, and any problem that they find.
type pemFile struct {
	fileFormatProblem
	format  fileFormat
	content string
	blocks  []pemBlock
	// skippedBlock is the first block that OpenSSL silently ignores.
	// It is reported only if a needed certificate or key turns out to be missing.
	skippedBlock pemDamageLocation
}

// readPEMFile reads and parses a file. A file that does not exist is not an error, and has formatMissing.
func readPEMFile(host checks.Host, name string) (*pemFile, error) {
	content, err := host.ReadFile(name)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return &pemFile{format: formatMissing}, nil
	case errors.Is(err, fs.ErrPermission):
		return nil, fmt.Errorf("%w: only root and zextras can read %s", fs.ErrPermission, name)
	case err != nil:
		return nil, err
	}
	return parsePEMFile(content), nil
}

// parsePEMFile splits the content into PEM blocks. If there are none, it identifies the format that the content has.
func parsePEMFile(content string) *pemFile {
	file := &pemFile{format: formatUnknown, content: content}
	blocks, skipped := parsePEMBlocks(content)
	encodingFlaw, _ := text.FindWrongEncodingOrBOM(content)

	switch {
	case text.TrimBlanks(content) == "":
		file.format = formatEmpty
	case encodingFlaw.Encoding != "":
		file.Flaw = encodingFlaw
	case len(blocks) > 0:
		file.format = formatPEM
		file.blocks = blocks
		file.skippedBlock = skipped
	case isPKCS12(content):
		file.format = formatPKCS12
	case hasSeveralDERObjects([]byte(content)):
		// The format stays unknown, because OpenSSL would convert only the first object.
	case identifyDER([]byte(content)) != "":
		file.format = formatDER
		file.Holds = identifyDER([]byte(content))
	case looseBeginOrEndPattern.MatchString(text.ReplaceOddCharacters(content)):
		file.pemDamageLocation = skipped
	default:
		// The content may be base64 without BEGIN and END lines.
		// A decoding error is ignored, because other content is then simply not recognised.
		der, _ := base64.StdEncoding.DecodeString(strings.Join(text.Fields(content), ""))
		file.Holds = identifyDER(der)
	}
	return file
}

// isPKCS12 reports whether non-empty content starts with an ASN.1 sequence and version 3 (RFC 7292, section 4).
func isPKCS12(content string) bool {
	return content[0] == 0x30 && strings.Contains(content[:min(len(content), 9)], "\x02\x01\x03")
}

// markDamaged records the fault as the reason why the file is unusable.
// It does nothing if the fault is empty or the file is already known to be unusable.
func (f *pemFile) markDamaged(fault pemDamageLocation) {
	if f.format == formatPEM && fault.Line > 0 {
		f.format = formatUnknown
		f.pemDamageLocation = fault
	}
}

// recordWhyObjectIsMissing records why the file lacks the expected object: a damaged block, or an object of another
// type.
func (f *pemFile) recordWhyObjectIsMissing() {
	for _, block := range f.blocks {
		f.markDamaged(block.fault)
		f.Holds = cmp.Or(f.Holds, block.objectKind())
	}

	f.markDamaged(f.skippedBlock)
	if f.format == formatPEM {
		f.format = formatWrongPEMType
	}
}

// keepFirstCertificate drops every block after the first certificate.
func (f *pemFile) keepFirstCertificate() {
	if i := slices.IndexFunc(f.blocks, pemBlock.isCertificate); i >= 0 {
		f.blocks = f.blocks[:i+1]
	}
}

// parseCertificates returns the certificates that a service would send from this file. It returns nil if any PEM block
// is damaged, because a service then rejects the file. The argument is the number of certificates from other files that
// the service sends before those of this file.
func (f *pemFile) parseCertificates(sentBefore int) []*x509.Certificate {
	var certs []*x509.Certificate
	for _, block := range f.blocks {
		f.markDamaged(block.fault)
		if !block.isCertificate() || block.objectKind() != kindCertificate {
			continue
		}

		isServerCert := sentBefore+len(certs) == 0
		cert, err := x509.ParseCertificate(block.firstDERValue())
		switch {
		case err != nil && isServerCert:
			// The server's own certificate cannot be parsed.
			// Give up, or the next certificate in the file would be mistaken for it.
			f.ParseErr = err.Error()
			return nil
		case err != nil:
			f.ParseErr = err.Error()
		case block.label == trustedCertificateLabel && !isServerCert && !peer.IsSelfSigned(cert):
			f.skippedBlock = cmp.Or(f.skippedBlock, pemDamageLocation{Damage: damageTrustedLabelInChain, Line: block.line})
		default:
			certs = append(certs, cert)
		}
	}

	if len(certs) == 0 && f.ParseErr == "" {
		f.recordWhyObjectIsMissing()
	}
	if f.format != formatPEM {
		return nil
	}
	return certs
}

// firstDERValue returns the block's DER value without trailing data, such as OpenSSL's trust settings.
func (b pemBlock) firstDERValue() []byte {
	var value asn1.RawValue
	// The error is ignored, because callers have already identified the block's content as valid ASN.1.
	_, _ = asn1.Unmarshal(b.der, &value)
	return value.FullBytes
}

// parsePublicKey returns the public half of the first undamaged private key, or nil if the file has no usable key.
func (f *pemFile) parsePublicKey() crypto.PublicKey {
	i := slices.IndexFunc(f.blocks, func(block pemBlock) bool {
		return block.isPrivateKey() && block.fault.Line == 0 && block.objectKind() == kindPrivateKey
	})
	if i < 0 {
		f.recordWhyObjectIsMissing()
		return nil
	}

	block := f.blocks[i]
	if block.encrypted {
		f.format = formatEncryptedKey
		return nil
	}

	parsers := []func([]byte) (any, error){
		x509.ParsePKCS8PrivateKey,
		func(der []byte) (any, error) { return x509.ParsePKCS1PrivateKey(der) },
		func(der []byte) (any, error) { return x509.ParseECPrivateKey(der) },
	}
	for _, parse := range parsers {
		key, err := parse(block.firstDERValue())
		if signer, ok := key.(crypto.Signer); err == nil && ok {
			return signer.Public()
		}
	}

	// The key could not be parsed. If extra bytes follow its ASN.1 value, a base64 line of the key was duplicated, so
	// report the file as damaged.
	if len(block.firstDERValue()) < len(block.der) {
		f.markDamaged(pemDamageLocation{Damage: damageIncomplete, Line: block.line})
	} else {
		f.format = formatUnparsableKey
	}
	return nil
}
