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

// A pair is what a certificate is for, and the files that belong to it.
type pair struct {
	Use   use    `json:"use"`
	Key   string `json:"key,omitempty"`
	Chain string `json:"chain,omitempty"`
	Name  string `json:"name,omitempty"` // that it should be valid for
}

// A bundle is what the files of a certificate hold. Of a private key it keeps nothing but
// which certificate it belongs to.
type bundle struct {
	Certificate form `json:"certificate"`
	Chain       form `json:"chain,omitempty"`
	Key         form `json:"key,omitempty"`
	// What more there is to say of each form.
	OfCertificate detail   `json:"of_certificate,omitzero"`
	OfChain       detail   `json:"of_chain,omitzero"`
	OfKey         detail   `json:"of_key,omitzero"`
	Barrier       *barrier `json:"barrier,omitempty"`
	// Unread is why a certificate cannot be read by us, though it is PEM.
	Unread string `json:"unread,omitempty"`
	// NoKey is why the key could not be seen, where the certificate was.
	NoKey checks.ProbeError `json:"no_key,omitzero"`
	// Owner is the certificate of the file that the key belongs to, counted from 1; 0: none.
	Owner int   `json:"owner,omitempty"`
	Leaf  *leaf `json:"leaf,omitempty"`
	// Members are the certificate and those that are sent with it.
	Members []member `json:"members,omitempty"`
	// Missing is the authority at which the chain breaks off.
	Missing    string  `json:"missing,omitempty"`
	Disordered bool    `json:"disordered,omitempty"`
	Detour     *detour `json:"detour,omitempty"`
	// NoCA: it is not trusted, and no certificate of Carbonio's own authority could be read.
	NoCA bool `json:"no_ca,omitempty"`
}

// A leaf is the certificate of a server. Its dates are those of its whole path to a root;
// End is its own.
type leaf struct {
	peer.Certificate
	End   time.Time `json:"end"`
	Life  int       `json:"life"`  // days
	Print string    `json:"print"` // SHA-256 of the certificate
}

// describe describes the first certificate of those that are sent.
func describe(sent []*x509.Certificate, name string, roots *x509.CertPool) *leaf {
	c := sent[0]
	sum := sha256.Sum256(c.Raw)
	out := &leaf{
		Certificate: peer.ExamineCertificate(sent, name, roots), End: c.NotAfter,
		Life: int(c.NotAfter.Sub(c.NotBefore).Hours() / 24), Print: hex.EncodeToString(sum[:]),
	}
	const tls = x509.KeyUsageDigitalSignature | x509.KeyUsageKeyEncipherment | x509.KeyUsageKeyAgreement
	forOthers := c.KeyUsage != 0 && c.KeyUsage&tls == 0 || len(c.ExtKeyUsage) > 0 && !slices.Contains(c.ExtKeyUsage, x509.ExtKeyUsageServerAuth)
	if out.Untrusted == "" && forOthers { // OpenSSL looks at it, crypto/x509 does not
		out.Untrusted = "its key usage is not that of a server"
	}
	if out.Untrusted != "" { // what is sent beside it is no part of a path
		out.From, out.Until = c.NotBefore, c.NotAfter
	}
	return out
}

// A member is one certificate of a chain.
type member struct {
	Subject   string `json:"subject"`
	Key       string `json:"key"` // "RSA"
	Bits      int    `json:"bits,omitempty"`
	Signature string `json:"signature"`
	Root      bool   `json:"root,omitempty"`
}

// maxMembers bounds how many certificates of a file are kept.
const maxMembers = 20

func observeFiles(ctx context.Context, host checks.Host, t target) (bundle, error) {
	var b bundle
	crt, err := read(host, t.Name)
	if err != nil {
		return b, err
	}
	// encoding/pem is the reader of the mesh, and finds the owner of a key wherever it stands.
	all, _ := peer.ParseCertificates(crt.content)
	if t.Ask.Use == deployment { // as zmcertmgr does
		crt.keepFirst()
	}
	sent := all
	if t.Ask.Use != mesh || len(all) == 0 {
		sent = crt.certificates(0)
	}
	if t.Ask.Key != "" {
		b.observeKey(host, t.Ask.Key, slices.Concat(sent, all[min(len(sent), len(all)):]))
	}
	if t.Ask.Chain != "" {
		if err := b.observeChain(host, t.Ask, sent); err != nil {
			return b, err
		}
	} else if len(sent) > 0 {
		b.examine(sent, describe(sent, t.Ask.Name, rootsOf(host, t.Ask.Use)))
	}
	untrusted := b.Leaf != nil && b.Leaf.Untrusted != ""
	if untrusted {
		_, own := peer.TrustedRoots(host)
		b.NoCA = own == 0
	}
	if untrusted && t.Ask.Use != deployment && t.Ask.Use != mesh || b.Key == asPEM && b.Owner == 0 {
		if crt.refuse(crt.overlooked); crt.form != asPEM {
			b.Leaf = nil
		}
	}
	if readers[t.Ask.Use] != "" {
		b.Barrier = barrierOf(ctx, host, t.Ask.Key, t.Name, t.Ask.Chain)
	}
	b.Certificate, b.Unread, b.OfCertificate = crt.form, crt.Unread, detail{fault: crt.fault, Holds: crt.Holds}
	return b, nil
}

// rootsOf are those that the clients of a service know.
func rootsOf(host checks.Host, u use) *x509.CertPool {
	if u == directory { // only Carbonio's own nodes connect to it
		roots, _ := peer.TrustedRoots(host)
		return roots
	}
	return peer.SelfSignedRoots(host)
}

// observeChain does as zmcertmgr: it verifies the certificate by the chain alone, gives that to
// keytool, and deploys one behind the other.
func (b *bundle) observeChain(host checks.Host, p pair, own []*x509.Certificate) error {
	f, err := read(host, p.Chain)
	if err != nil {
		return err
	}
	authorities := f.certificates(1)
	if len(own) > 0 {
		now := time.Now()
		way := pathOf(own[0], authorities, now)
		b.examine(slices.Concat(own, authorities), describe(way, p.Name, way.root(authorities)))
		if b.Missing != "" || now.After(b.Leaf.Until) && b.Leaf.Ending == way[len(way)-1].Subject.String() {
			b.Detour = way.detour(authorities)
			f.refuse(f.overlooked)
		}
	}
	if _, mark := text.Encoding(f.content); mark && f.form == asPEM { // OpenSSL 3 takes it, keytool does not
		f.form = marked
	}
	b.Chain, b.OfChain = f.form, f.detail
	return nil
}

// examine describes a certificate and those that are sent with it.
func (b *bundle) examine(sent []*x509.Certificate, first *leaf) {
	b.Leaf = first
	b.Missing, b.Disordered = follow(sent)
	for _, c := range sent[:min(len(sent), maxMembers)] {
		m := member{
			Subject: c.Subject.String(), Key: c.PublicKeyAlgorithm.String(),
			Signature: c.SignatureAlgorithm.String(), Root: peer.IsSelfSigned(c),
		}
		if k, ok := c.PublicKey.(*rsa.PublicKey); ok {
			m.Bits = k.N.BitLen()
		}
		b.Members = append(b.Members, m)
	}
}

// observeKey finds out which certificate a key belongs to.
func (b *bundle) observeKey(host checks.Host, name string, found []*x509.Certificate) {
	f, err := read(host, name)
	if err != nil {
		b.NoKey = checks.ClassifyError(err)
		return
	}
	if own, ok := f.publicKey().(interface{ Equal(crypto.PublicKey) bool }); ok {
		b.Owner = 1 + slices.IndexFunc(found, func(c *x509.Certificate) bool { return own.Equal(c.PublicKey) })
	}
	b.Key, b.OfKey = f.form, f.detail
}
