package testaccount

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"carbonio-check/platform"
)

func TestValidation(t *testing.T) {
	secret := platform.SecretRef{Env: "MAILBOX"}
	withMore := func(more ...Login) Mailbox {
		return Mailbox{User: "a@example.com", Password: secret, RoundTrip: true, MoreAccounts: more}
	}
	second := Login{User: "b@example.com", Password: secret}

	for _, valid := range []Mailbox{
		{},
		{User: "a@example.com", Password: secret},
		withMore(),
		withMore(second),
	} {
		require.NoError(t, Setting.Check(valid), "%+v", valid)
	}

	for _, test := range []struct {
		mailbox Mailbox
		want    string
	}{
		{Mailbox{User: "a", Password: secret}, "user: expected an email address"},
		{Mailbox{User: "a@example.com> b@c", Password: secret}, "user: expected an email address"},
		{Mailbox{User: "a@example.com"}, "password: "},
		{Mailbox{RoundTrip: true}, "user: expected an email address"},
		{withMore(Login{User: "b@example.com"}), "more_accounts: password: "},
		{withMore(Login{User: "A@example.com", Password: secret}), "more_accounts: A@example.com is listed twice"},
		{withMore(slices.Repeat([]Login{second}, maxAccounts)...), "more_accounts: expected fewer than 50 accounts"},
	} {
		require.ErrorContains(t, Setting.Check(test.mailbox), test.want)
	}
}
