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

// A form is how a file holds what it holds.
type form string

const (
	missing   form = "missing"
	empty     form = "empty"
	asPEM     form = "pem"
	otherPEM  form = "other pem" // PEM of something else
	marked    form = "marked"    // with a byte order mark, where that does harm
	asDER     form = "der"
	asPKCS12  form = "pkcs12"
	noPEM     form = "unknown"
	encrypted form = "encrypted" // a key with a passphrase
	unread    form = "unread"    // a key that we cannot read
)

// A detail says more of a file that is not in the form that it should be in.
type detail struct {
	fault
	Holds kind `json:"holds,omitempty"`
	// Unread is why a certificate cannot be read by us, though it is PEM.
	Unread string `json:"unread,omitempty"`
}

// A file is one that should hold PEM.
type file struct {
	detail
	form    form
	content string
	blocks  []block
	// overlooked is a block that OpenSSL passes over. That matters where something is lacking.
	overlooked fault
}

// read reads a file. That it is not there is its form.
func read(host checks.Host, name string) (*file, error) {
	content, err := host.ReadFile(name)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return &file{form: missing}, nil
	case errors.Is(err, fs.ErrPermission):
		return nil, fmt.Errorf("%w: only root and zextras can read %s", fs.ErrPermission, name)
	case err != nil:
		return nil, err
	}
	return newFile(content), nil
}

func newFile(content string) *file {
	f := &file{form: noPEM, content: content}
	blocks, overlooked := readPEM(content)
	switch flaw, _ := text.Encoding(content); {
	case text.Trim(content) == "":
		f.form = empty
	case flaw.Encoding != "":
		f.Flaw = flaw
	case len(blocks) > 0:
		f.form, f.blocks, f.overlooked = asPEM, blocks, overlooked
	case content[0] == 0x30 && strings.Contains(content[:min(len(content), 9)], "\x02\x01\x03"): // version 3 (RFC 7292, 4)
		f.form = asPKCS12
	case kindOf([]byte(content)) != "":
		f.form, f.Holds = asDER, kindOf([]byte(content))
	case marker.MatchString(text.Clean(content)):
		f.fault = overlooked
	default:
		der, _ := base64.StdEncoding.DecodeString(strings.Join(text.Fields(content), "")) // what is not base64 is of no kind
		f.Holds = kindOf(der)
	}
	return f
}

// refuse makes a fault, if it is one, that of the file.
func (f *file) refuse(why fault) {
	if f.form == asPEM && why.Line > 0 {
		f.form, f.fault = noPEM, why
	}
}

// lacks notes why what is wanted is not in the file, or what is there instead.
func (f *file) lacks() {
	for _, b := range f.blocks {
		f.refuse(b.fault)
		f.Holds = cmp.Or(f.Holds, b.kind())
	}
	if f.refuse(f.overlooked); f.form == asPEM {
		f.form = otherPEM
	}
}

// keepFirst drops what follows the first certificate.
func (f *file) keepFirst() {
	if i := slices.IndexFunc(f.blocks, block.isCertificate); i >= 0 {
		f.blocks = f.blocks[:i+1]
	}
}

// certificates are those of the file, which a service sends after as many others. One damaged
// block makes it refuse them all.
func (f *file) certificates(after int) []*x509.Certificate {
	var out []*x509.Certificate
	for _, b := range f.blocks {
		if f.refuse(b.fault); !b.isCertificate() || b.kind() != certificateKind {
			continue
		}
		c, err := x509.ParseCertificate(b.value())
		switch {
		case err != nil && after+len(out) == 0: // the next one is not the server's
			f.Unread = err.Error()
			return nil
		case err != nil:
			f.Unread = err.Error()
		case b.label == trustedLabel && after+len(out) > 0 && !peer.IsSelfSigned(c):
			f.overlooked = cmp.Or(f.overlooked, fault{Damage: unsent, Line: b.line})
		default:
			out = append(out, c)
		}
	}
	if len(out) == 0 && f.Unread == "" {
		f.lacks()
	}
	if f.form != asPEM {
		return nil
	}
	return out
}

// value is the DER of a block without what follows it, such as settings of trust.
func (b block) value() []byte {
	var v asn1.RawValue
	_, _ = asn1.Unmarshal(b.der, &v) // it has a kind
	return v.FullBytes
}

// publicKey is the public half of the first private key that is not damaged.
func (f *file) publicKey() crypto.PublicKey {
	i := slices.IndexFunc(f.blocks, func(b block) bool { return b.isKey() && b.fault.Line == 0 && b.kind() == privateKind })
	switch {
	case i < 0:
		f.lacks()
		return nil
	case f.blocks[i].encrypted:
		f.form = encrypted
		return nil
	}
	for _, parse := range []func([]byte) (any, error){
		x509.ParsePKCS8PrivateKey,
		func(der []byte) (any, error) { return x509.ParsePKCS1PrivateKey(der) },
		func(der []byte) (any, error) { return x509.ParseECPrivateKey(der) },
	} {
		private, err := parse(f.blocks[i].value())
		if signer, ok := private.(crypto.Signer); err == nil && ok {
			return signer.Public()
		}
	}
	if b := f.blocks[i]; len(b.value()) < len(b.der) { // a line is there twice
		f.refuse(fault{Damage: incomplete, Line: b.line})
	} else {
		f.form = unread
	}
	return nil
}
