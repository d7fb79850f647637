// Package testaccount holds the account that probes use. The module mail logs in with it, and the module access must not
// take those logins for a user's.
package testaccount

import (
	"errors"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/read/mailserver"
	"carbonio-check/internal/x/fielderr"
	"carbonio-check/internal/x/lazyregexp"
	"carbonio-check/platform"
)

// Setting is the configured account. The module mail registers it.
var Setting = &checks.Setting[Account]{
	Key: "mailbox",
	Doc: "The mailbox that receives the test messages sent by --mail-flow. Its IMAP server must use TLS. " +
		"The test messages are deleted after they arrive. Other messages are not changed.",
	Sample: `server: mail.example.com        # port 993, or HOST:PORT, or imaps://HOST
user: carbonio-check@example.com
password: {file: /root/mailbox.password}`,
	Sources: []platform.Source{platform.SourcePolicy},
	Check:   Account.validate,
}

// Account is the mailbox that receives the test messages, and the IMAP server that serves it.
type Account struct {
	// Server is the IMAP server as a host or a URL; see [mailserver.ParseIMAP].
	Server string `yaml:"server" json:"server"`
	// User is the e-mail address of the mailbox, which is also its login name.
	User     string             `yaml:"user" json:"user"`
	Password platform.SecretRef `yaml:"password" json:"password"`
}

var emailAddressPattern = lazyregexp.New(`[^\s<>()]+@[^\s<>()]+`)

// validate returns an error if the account is configured incompletely. An unconfigured account is valid.
func (a Account) validate() error {
	if a == (Account{}) {
		return nil
	}

	// Any other mistake in the server is left to --mail-flow, so that it does not stop the runs that never use the mailbox.
	// A login is refused, because it would be stored with the observations.
	if _, err := mailserver.ParseIMAP(a.Server); a.Server == "" || strings.Contains(a.Server, "@") {
		return fielderr.Wrap("server", err)
	}
	if !emailAddressPattern.MatchString(a.User) || strings.ContainsAny(a.User, " <>\r\n") {
		return fielderr.Wrap("user", errors.New("expected an email address"))
	}
	return fielderr.Wrap("password", a.Password.Validate())
}
