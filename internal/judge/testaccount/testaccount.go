// Package testaccount holds the accounts that probes use. The modules mail and access log in with them, and must not take
// that for the traffic of users.
package testaccount

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/x/fielderr"
	"carbonio-check/internal/x/lazyregexp"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

// NamePrefix starts the name of each account that the command test-account creates.
const NamePrefix = "carbonio-check"

// maxAccounts limits the messages of one run.
const maxAccounts = 50

// Setting is the configured accounts.
var Setting = &checks.Setting[Mailbox]{
	Key: "mailbox",
	Doc: "The test account, which the command test-account creates. With round_trip, each run of access.roundtrip logs in " +
		"with it, and sends messages to it once an hour. Without round_trip, only --mail-flow uses it. With outage_logins, each " +
		"run of \"outages --changes\" logs in too, and sends nothing. more_accounts lists one account for each further " +
		"mailstore. The test messages are deleted after they arrive. Other messages are not changed.",
	Sample: `user: carbonio-check@example.com
password: {file: /root/mailbox.password}
round_trip: true
outage_logins: true
more_accounts:
  - user: carbonio-check-mbox2@example.com
    password: {file: /root/mailbox-mbox2.password}`,
	Sources: []platform.Source{platform.SourcePolicy},
	Check:   Mailbox.validate,
}

// MailFlow asks for a round trip now.
var MailFlow = &checks.Setting[bool]{
	Flag: "mail-flow",
	Doc: "Make the test account's round trip (access.roundtrip) now, even if it was made in the last hour or its login was " +
		"refused. A test message must arrive. Do not use this option in a monitor.",
}

// Mailbox is the value of the [Setting].
type Mailbox struct {
	User     string             `yaml:"user" json:"user"`
	Password platform.SecretRef `yaml:"password" json:"password"`

	RoundTrip    bool    `yaml:"round_trip" json:"round_trip,omitempty"`
	OutageLogins bool    `yaml:"outage_logins" json:"outage_logins,omitempty"`
	MoreAccounts []Login `yaml:"more_accounts" json:"more_accounts,omitempty"`
}

// A Login is a test account with its password.
type Login struct {
	// User is the account's e-mail address, which is also its login name.
	User     string             `yaml:"user" json:"user"`
	Password platform.SecretRef `yaml:"password" json:"password"`
}

func (m Mailbox) logins() []Login {
	if m.User == "" {
		return nil
	}
	return slices.Concat([]Login{{User: m.User, Password: m.Password}}, m.MoreAccounts)
}

// RoundTripLogins returns the accounts of the run's round trip, or nil if it makes none.
func RoundTripLogins(scope checks.Scope) []Login {
	if mailbox := Setting.Value(scope); mailbox.RoundTrip || MailFlow.Value(scope) {
		return mailbox.logins()
	}
	return nil
}

// Names holds the names of the configured test accounts in lower case.
type Names []string

// Names returns the configured accounts. Even without round_trip, an earlier run may have used them.
func (m Mailbox) Names() Names {
	return xslices.Map(m.logins(), func(login Login) string { return strings.ToLower(login.User) })
}

// Has reports whether a name in a log is that of a test account. Another node may have one that is not configured here, so
// each name counts that the command test-account can give.
func (n Names) Has(name string) bool {
	name = strings.ToLower(name)
	return strings.HasPrefix(name, NamePrefix) || name != "" && slices.Contains(n, name)
}

// validate returns an error if the accounts are configured incompletely. An empty setting is valid.
func (m Mailbox) validate() error {
	switch {
	case len(m.MoreAccounts) >= maxAccounts:
		return fielderr.Wrap("more_accounts", fmt.Errorf("expected fewer than %d accounts", maxAccounts))
	case m.User == "" && m.Password == (platform.SecretRef{}) && !m.RoundTrip && len(m.MoreAccounts) == 0:
		return nil
	}

	if err := (Login{User: m.User, Password: m.Password}).validate(); err != nil {
		return err
	}

	isListed := map[string]bool{strings.ToLower(m.User): true}
	for _, login := range m.MoreAccounts {
		if err := login.validate(); err != nil {
			return fielderr.Wrap("more_accounts", err)
		}
		if isListed[strings.ToLower(login.User)] {
			return fielderr.Wrap("more_accounts", fmt.Errorf("%s is listed twice", login.User))
		}
		isListed[strings.ToLower(login.User)] = true
	}
	return nil
}

var emailAddressPattern = lazyregexp.New(`[^\s<>()]+@[^\s<>()]+`)

func (l Login) validate() error {
	if !emailAddressPattern.MatchString(l.User) || strings.ContainsAny(l.User, " <>\r\n") {
		return fielderr.Wrap("user", errors.New("expected an email address"))
	}
	return fielderr.Wrap("password", l.Password.Validate())
}
