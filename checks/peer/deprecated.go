// This file keeps the names of release 0.3.0 working. Nothing in the project uses them.

package peer

import (
	"context"
	"crypto/x509"
	"time"

	"carbonio-check/checks"
)

// Deprecated: Use [SSHGreeting].
const SSH = SSHGreeting

// Deprecated: Use [SMTPGreeting].
const SMTP = SMTPGreeting

// Deprecated: Use [LMTPGreeting].
const LMTP = LMTPGreeting

// Deprecated: Use [POP3Greeting].
const POP3 = POP3Greeting

// Deprecated: Use [IMAPGreeting].
const IMAP = IMAPGreeting

// Deprecated: Use [XMPPGreeting].
const XMPP = XMPPGreeting

// Deprecated: Use [SelfSignedRoots].
func Anchors(h checks.Host) *x509.CertPool { return SelfSignedRoots(h) }

// Deprecated: Use [OwnerVerifyingLocalDialer].
func Own(host checks.Host, user string) checks.Network { return OwnerVerifyingLocalDialer(host, user) }

// Deprecated: Use [TrustedRoots].
func Roots(h checks.Host) (roots *x509.CertPool, carbonio int) { return TrustedRoots(h) }

// Deprecated: Use [IsSelfSigned].
func SelfSigned(c *x509.Certificate) bool { return IsSelfSigned(c) }

// Deprecated: Use [HTTPResponse].
type Answer = HTTPResponse

// Deprecated: Use [HTTPResponse.DecodeJSON].
func (a HTTPResponse) JSON(into any) error { return a.DecodeJSON(into) }

// Deprecated: Use [HTTPResponse.ErrorText].
func (a HTTPResponse) Words(secrets ...string) string { return a.ErrorText(secrets...) }

// Deprecated: Use [ExamineCertificate].
func Examine(chain []*x509.Certificate, name string, roots *x509.CertPool) Certificate {
	return ExamineCertificate(chain, name, roots)
}

// Deprecated: Use [Certificate.HasOnlyCommonName].
func (c Certificate) Bare(name string) bool { return c.HasOnlyCommonName(name) }

// Deprecated: Use [Certificate.FormatValidFrom].
func (c Certificate) Begin(at time.Time) string { return c.FormatValidFrom(at) }

// Deprecated: Use [Certificate.DescribeFault].
func (c Certificate) Words(at time.Time, name string) string { return c.DescribeFault(at, name) }

// Deprecated: Use [HTTPClient].
type Client = HTTPClient

// Deprecated: Use [NewHTTPClient].
func NewClient(network checks.Network, maxBody int64, timeout time.Duration) *HTTPClient {
	return NewHTTPClient(network, maxBody, timeout)
}

// Deprecated: Use [ClassifyDialError].
func Dialled(ctx context.Context, err error) (Contact, error) { return ClassifyDialError(ctx, err) }

// Deprecated: Use [ClassifyIOError].
func Spoken(ctx context.Context, err error) (Contact, error) { return ClassifyIOError(ctx, err) }

// Deprecated: Use [FetchGreeting].
func Greeting(ctx context.Context, network checks.Network, address, begins string) (line string, c Contact, err error) {
	return FetchGreeting(ctx, network, address, begins)
}

// Deprecated: Use [CertificateFault].
type Fault = CertificateFault

// Deprecated: Use [NameMismatch].
const OtherName = NameMismatch

// Deprecated: Use [ContactState].
type State = ContactState

// Deprecated: Use [NoResponse].
const Silent = NoResponse

// Deprecated: Use [AcceptsButSilent].
const Mute = AcceptsButSilent

// Deprecated: Use [WrongProtocol].
const Stranger = WrongProtocol

// Deprecated: Use [ConnectionBroken].
const Broken = ConnectionBroken

// Deprecated: Use [Contact.ReachedHost].
func (c Contact) Reached() bool { return c.ReachedHost() }
