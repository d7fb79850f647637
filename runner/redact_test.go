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
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/peer"
	"carbonio-check/platform"
)

type told struct {
	Contact peer.Contact      `json:"contact"`
	Host    string            `json:"host"`
	Said    []string          `json:"said"`
	Map     map[string]string `json:"map,omitempty"`
}

// observed is what remains of what a look saw with a password.
func observed(t *testing.T, password string, see func(password string) (told, error)) checks.Observation {
	t.Helper()
	return observing(t, password, false, see)
}

// observing is the same, with a password that the look may have found by itself.
func observing(t *testing.T, password string, hidden bool, see func(password string) (told, error)) checks.Observation {
	t.Helper()
	l := &checks.Probe[checks.NoParams, told]{
		Kind: "x",
		Targets: func(checks.Scope, checks.Host) ([]checks.Target[checks.NoParams], error) {
			return []checks.Target[checks.NoParams]{{Name: "carbonio1.example.com"}}, nil
		},
		Observe: func(_ context.Context, host checks.Host, _ checks.Target[checks.NoParams]) (told, error) {
			if hidden {
				host.RegisterSecret(password)
				return see(password)
			}
			p, err := host.Secret(platform.SecretRef{Env: "P"})
			require.NoError(t, err)
			return see(p)
		},
	}
	host := checks.Host{Secret: func(platform.SecretRef) (string, error) { return password, nil }}
	suite := suiteOf(t, module(nil, check("m.a", l)))
	plan := NewPlan(t.Context(), suite, Selection{}, scope, host, time.Second)
	return Observe(t.Context(), plan, host, "n1", Options{})[0]
}

// What a look learned by itself, such as the login of a local configuration, is as
// secret, in whatever form a server repeats it.
func TestALearnedPassword(t *testing.T) {
	const password = "hunter-2-<&>"
	for name, form := range map[string]string{
		"plain": password, "URL": url.QueryEscape(password),
		"base64": base64.StdEncoding.EncodeToString([]byte(password)), "hex": hex.EncodeToString([]byte(password)),
	} {
		o := observing(t, password, true, func(string) (told, error) {
			return told{Said: []string{"no: " + form}}, errors.New("refused: " + form)
		})
		assert.NotContains(t, string(o.Data), form, name)
		assert.Equal(t, "refused: [redacted]", o.Unseen.Words, name)
	}
	checks.Host{}.RegisterSecret(password) // where nobody keeps it
}

func TestAServerRepeatsThePassword(t *testing.T) {
	for _, password := range []string{"hunter-2-<&>", `a"quote\1`, "0d4cf1b6-9d5d-4b6e-8f6e-0c9f2a1f3b7c", "пароль-123"} {
		o := observed(t, password, func(p string) (told, error) {
			return told{
				peer.Contact{State: peer.ConnectionBroken, Words: "no such user with " + p},
				"h." + p,
				[]string{"is " + p + "!"},
				map[string]string{p: p},
			}, errors.New("refused: " + p)
		})
		var got told
		require.NoError(t, json.Unmarshal(o.Data, &got))
		assert.Equal(t, told{
			peer.Contact{State: peer.ConnectionBroken, Words: "no such user with [redacted]"},
			"h.[redacted]",
			[]string{"is [redacted]!"},
			map[string]string{"[redacted]": "[redacted]"},
		}, got)
		assert.Equal(t, "refused: [redacted]", o.Unseen.Words)
	}
}

// A weak password is part of many a fact; altering those would be a false alarm.
func TestAPasswordThatIsAWord(t *testing.T) {
	for _, password := range []string{"carbonio", "carbonio1", "streaming"} {
		o := observed(t, password, func(p string) (told, error) {
			return told{peer.Contact{State: peer.ConnectionBroken, Words: "who is " + p + "?"}, p + ".example.com", []string{p}, nil}, nil
		})
		var got told
		require.NoError(t, json.Unmarshal(o.Data, &got))
		assert.Equal(t, told{peer.Contact{State: peer.ConnectionBroken, Words: "who is [redacted]?"}, password + ".example.com", []string{password}, nil}, got)
	}
}

// Words that were cut may end within the password.
func TestWordsThatWereCut(t *testing.T) {
	o := observed(t, "correct-horse-7", func(p string) (told, error) {
		return told{Contact: peer.Contact{State: peer.ConnectionBroken, Words: "you sent correct-ho"}}, errors.New(strings.Repeat("x", 1020) + p)
	})
	assert.Contains(t, string(o.Data), `"you sent [redacted]"`)
	assert.Contains(t, o.Unseen.Words, "x"+platform.Redacted)
	assert.NotContains(t, o.Unseen.Words, "corr")
}

// Files and mounts hold secrets that nobody handed out.
func TestSecretsByTheirForm(t *testing.T) {
	o := observed(t, "", func(string) (told, error) {
		return told{Said: []string{"//nas/x /opt cifs username=bob,password=hunter2", "https://bob:hunter2@repo.example.com/?a=hunter2"}}, errors.New("pwd=hunter2")
	})
	assert.NotContains(t, string(o.Data), "hunter2")
	assert.Contains(t, string(o.Data), "username=bob")
	assert.Equal(t, "pwd=[redacted]", o.Unseen.Words)
}

func TestMapStrings(t *testing.T) {
	upper := func(key, s string) string {
		if key == "k" {
			return strings.ToUpper(s)
		}
		return s
	}
	for in, want := range map[string]string{
		``: ``, `null`: `null`, `1`: `1`, `"a"`: `"a"`, `{"k":"a\"b","n":12,"o":["k","c"]}`: `{"k":"A\"B","n":12,"o":["k","c"]}`,
		`{"k":["a","b",{"k":"c"}],"x":"a"}`: `{"k":["A","B",{"k":"C"}],"x":"a"}`,
	} {
		assert.Equal(t, want, string(mapStrings([]byte(in), upper)))
	}
}

func FuzzMapStrings(f *testing.F) {
	f.Add([]byte(`{"k":"a\"b","n":12}`))
	f.Fuzz(func(t *testing.T, text []byte) {
		if !json.Valid(text) {
			return
		}
		same := mapStrings(text, func(_, s string) string { return s })
		assert.Equal(t, string(text), string(same))
	})
}
