package runner

import (
	"context"
	"encoding/base64"
	"encoding/hex"
	"encoding/json"
	"errors"
	"net/url"
	"strings"
	"testing"
	"testing/fstest"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/peer"
	"carbonio-check/platform"
)

type leakyData struct {
	Contact peer.Contact      `json:"contact"`
	Host    string            `json:"host"`
	Said    []string          `json:"said"`
	Map     map[string]string `json:"map,omitempty"`
}

// observeWithPassword returns the redacted observation of a probe that was handed the password.
func observeWithPassword(
	t *testing.T,
	password string,
	observe func(password string) (leakyData, error),
) checks.Observation {
	t.Helper()
	return observeWithSecret(t, password, false, observe)
}

// observeWithSecret is like observeWithPassword. If hidden is set, the probe registers the password itself.
func observeWithSecret(
	t *testing.T,
	password string,
	hidden bool,
	observe func(password string) (leakyData, error),
) checks.Observation {
	t.Helper()
	probe := &checks.Probe[checks.NoParams, leakyData]{
		Kind: "x",
		Targets: func(checks.Scope, checks.Host) ([]checks.Target[checks.NoParams], error) {
			return []checks.Target[checks.NoParams]{{Name: "carbonio1.example.com"}}, nil
		},
		Observe: func(_ context.Context, host checks.Host, _ checks.Target[checks.NoParams]) (leakyData, error) {
			if hidden {
				host.RegisterSecret(password)
				return observe(password)
			}

			secret, err := host.Secret(platform.SecretRef{Env: "P"})
			require.NoError(t, err)
			return observe(secret)
		},
	}

	host := checks.Host{Secret: func(platform.SecretRef) (string, error) { return password, nil }}
	suite := newSuite(t, newModule(nil, newCheck("m.a", probe)))
	plan := NewPlan(t.Context(), suite, Selection{}, testScope, host, time.Second)
	return Observe(t.Context(), plan, host, "n1", Options{})[0]
}

// A secret that a probe finds by itself, such as in a local configuration file, is redacted in every encoding.
func TestALearnedPassword(t *testing.T) {
	const password = "hunter-2-<&>"
	tests := map[string]string{
		"plain": password, "URL": url.QueryEscape(password),
		"base64": base64.StdEncoding.EncodeToString([]byte(password)), "hex": hex.EncodeToString([]byte(password)),
	}

	for name, form := range tests {
		observation := observeWithSecret(t, password, true, func(string) (leakyData, error) {
			return leakyData{Said: []string{"no: " + form}}, errors.New("refused: " + form)
		})
		assert.NotContains(t, string(observation.Data), form, name)
		assert.Equal(t, "refused: [redacted]", observation.Unseen.Words, name)
	}

	checks.Host{}.RegisterSecret(password) // A host without a callback must not panic.
}

func TestAServerRepeatsThePassword(t *testing.T) {
	for _, password := range []string{"hunter-2-<&>", `a"quote\1`, "0d4cf1b6-9d5d-4b6e-8f6e-0c9f2a1f3b7c", "пароль-123"} {
		observation := observeWithPassword(t, password, func(secret string) (leakyData, error) {
			return leakyData{
				Contact: peer.Contact{State: peer.ConnectionBroken, Words: "no such user with " + secret},
				Host:    "h." + secret,
				Said:    []string{"is " + secret + "!"},
				Map:     map[string]string{secret: secret},
			}, errors.New("refused: " + secret)
		})

		var got leakyData
		require.NoError(t, json.Unmarshal(observation.Data, &got))
		assert.Equal(t, leakyData{
			Contact: peer.Contact{State: peer.ConnectionBroken, Words: "no such user with [redacted]"},
			Host:    "h.[redacted]",
			Said:    []string{"is [redacted]!"},
			Map:     map[string]string{"[redacted]": "[redacted]"},
		}, got)
		assert.Equal(t, "refused: [redacted]", observation.Unseen.Words)
	}
}

// A weak password may occur in ordinary data. Altering that data would cause a false alarm.
func TestAPasswordThatIsAWord(t *testing.T) {
	for _, password := range []string{"carbonio", "carbonio1", "streaming"} {
		observation := observeWithPassword(t, password, func(secret string) (leakyData, error) {
			return leakyData{
				Contact: peer.Contact{State: peer.ConnectionBroken, Words: "who is " + secret + "?"},
				Host:    secret + ".example.com",
				Said:    []string{secret},
				Map:     nil,
			}, nil
		})

		var got leakyData
		require.NoError(t, json.Unmarshal(observation.Data, &got))
		assert.Equal(t, leakyData{
			Contact: peer.Contact{State: peer.ConnectionBroken, Words: "who is [redacted]?"},
			Host:    password + ".example.com",
			Said:    []string{password},
			Map:     nil,
		}, got)
	}
}

// A peer's text may be truncated in the middle of the password.
func TestTruncatedSecretIsRedacted(t *testing.T) {
	observation := observeWithPassword(t, "correct-horse-7", func(secret string) (leakyData, error) {
		return leakyData{
			Contact: peer.Contact{State: peer.ConnectionBroken, Words: "you sent correct-ho"},
		}, errors.New(strings.Repeat("x", 1020) + secret)
	})

	assert.Contains(t, string(observation.Data), `"you sent [redacted]"`)
	assert.Contains(t, observation.Unseen.Words, "x"+platform.RedactionMarker)
	assert.NotContains(t, observation.Unseen.Words, "corr")
}

// Files and mounts can hold secrets that were never registered.
func TestSecretsByTheirForm(t *testing.T) {
	observation := observeWithPassword(t, "", func(string) (leakyData, error) {
		return leakyData{
			Said: []string{
				"//nas/x /opt cifs username=bob,password=hunter2",
				"https://bob:hunter2@repo.example.com/?a=hunter2",
			},
		}, errors.New("pwd=hunter2")
	})

	assert.NotContains(t, string(observation.Data), "hunter2")
	assert.Contains(t, string(observation.Data), "username=bob")
	assert.Equal(t, "pwd=[redacted]", observation.Unseen.Words)
}

// A probe may quote a secret that it never reads: one that another probe registers, while it lists its targets or
// after the first has ended, one in Carbonio's files, or one that the configuration names for another check.
func TestSecretsThatTheProbeDoesNotReadAreRedacted(t *testing.T) {
	const line = "listed;Plum-1 later;Plum-2 stored;Plum-3 configured;Plum-4"
	type target = checks.Target[checks.NoParams]

	probe := &checks.Probe[checks.NoParams, leakyData]{
		Kind: "x",
		Targets: func(_ checks.Scope, host checks.Host) ([]target, error) {
			host.RegisterSecret("listed;Plum-1")
			return []target{{Name: "quotes"}, {Name: "registers"}}, nil
		},
		Observe: func(_ context.Context, host checks.Host, target target) (leakyData, error) {
			if target.Name == "registers" {
				synctest.Wait()
				host.RegisterSecret("later;Plum-2")
			}
			return leakyData{Said: []string{line}}, nil
		},
	}
	host := checks.Host{
		Files:  fstest.MapFS{"opt/zextras/conf/ldap-vmd.cf": {Data: []byte("bind_pw = stored;Plum-3\n")}},
		Secret: func(platform.SecretRef) (string, error) { return "configured;Plum-4", nil },
	}
	scope := testScope
	scope.Settings = checks.Settings{"logins.other": platform.SecretRef{Env: "P"}}

	synctest.Test(t, func(t *testing.T) {
		suite := newSuite(t, newModule(nil, newCheck("m.a", probe)))
		plan := NewPlan(t.Context(), suite, Selection{}, scope, host, time.Second)

		for _, observation := range Observe(t.Context(), plan, host, "n1", Options{}) {
			assert.Contains(t, string(observation.Data), `"[redacted] [redacted] [redacted] [redacted]"`)
		}
	})
}
