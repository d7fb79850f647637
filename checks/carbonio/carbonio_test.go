package carbonio

import (
	"context"
	"encoding/json"
	"io/fs"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/fixtures/carbonio"
	"carbonio-check/internal/x/xslices"
)

// hostWithOutput returns a host whose carbonio command returns the given output and error.
func hostWithOutput(text string, err error) checks.Host {
	return checks.Host{Zextras: func(context.Context, string, ...string) (string, error) { return text, err }}
}

// communityHost has the carbonio command of the Community Edition, which knows only prov.
var communityHost = checks.Host{
	Files:   checkstest.FakeFiles(map[string]string{commandPath[1:]: ""}),
	Zextras: hostWithOutput("usage: …", &checks.ExitError{Name: "carbonio", Code: 1}).Zextras,
}

func TestCommunityEdition(t *testing.T) {
	answer, err := Query(t.Context(), communityHost, "prov", "-l", "gs", "mbox1.example.com")
	require.NoError(t, err, "prov exists in every edition")
	require.ErrorContains(t, answer.Exit, "exited with status 1")

	_, err = Query(t.Context(), communityHost, "core", "getAllOperations")
	require.ErrorIs(t, err, checks.ErrNotInEdition)
	require.Equal(t, checks.CodeNotInEdition, checks.ClassifyError(err).Code)
}

func TestCommunityEditionStartsNoJVM(t *testing.T) {
	host := communityHost
	host.Zextras = func(context.Context, string, ...string) (string, error) {
		t.Error("the command was run")
		return "", nil
	}

	_, _, err := QueryBuckets(t.Context(), host)
	require.ErrorIs(t, err, checks.ErrNotInEdition)
}

func TestMissingKeyIsNoEmptyValue(t *testing.T) {
	for response, wantMissing := range map[string]string{
		`{"values":[]}`:                    "",
		`{"values":[{"running":false}]}`:   "",
		`{"accounts":[{"running":true}]}`:  "values",
		`{"values":null}`:                  "values",
		`{"values":[{"running":true},{}]}`: "running",
		`{"values":[],"byName":{"a":{}}}`:  "running",
	} {
		type entry struct {
			Running *bool `json:"running" carbonio:"required"`
		}
		var reply struct {
			Values []entry `json:"values" carbonio:"required"`
			ByName map[string]entry
		}

		err := RunJSON(t.Context(), hostWithOutput(carbonio.Output("carbonio/empty", "{}", response), nil), &reply, "a", "b")
		if wantMissing == "" {
			require.NoError(t, err, response)
		} else {
			require.EqualError(t, err, `carbonio a b returned a response without the field "`+wantMissing+`"`, response)
		}
	}
}

func TestAttributeWithoutAValueIsNotEmpty(t *testing.T) {
	host := hostWithOutput(carbonio.Output("carbonio/brokers", `"value"`, `"current"`), nil)
	_, err := ReadAttribute(t.Context(), host, "brokers", "global")
	require.EqualError(t, err, "carbonio config get returned brokers without a value")
}

func TestRunJSON(t *testing.T) {
	exit := &checks.ExitError{Name: "carbonio", Code: 1}
	tests := map[string]struct {
		host    checks.Host
		want    int
		wantErr string
	}{
		"a valid response": {hostWithOutput("\x1b[32mworking…\x1b[0m\n"+carbonio.Output("carbonio/licence"), nil), 6, ""},
		"without ok":       {hostWithOutput(carbonio.Output("carbonio/licence", `"ok":true,`, ""), nil), 6, ""},
		"refused":          {hostWithOutput(carbonio.Output("carbonio/refused"), exit), 0, "carbonio: no licence"},
		"refused as a message": {
			hostWithOutput(carbonio.Output("carbonio/refused", `"error":{`, "", "}}", "}"), nil),
			0,
			"carbonio: no licence",
		},
		"refused as a text": {
			hostWithOutput(carbonio.Output("carbonio/refused", `{"message":`, "", "}}", "}"), nil),
			0,
			`carbonio: "no licence"`,
		},
		"refused without a reason": {hostWithOutput(`{"ok":false}`, nil), 0, "carbonio: no reason was given"},
		"no mailbox":               {hostWithOutput(carbonio.Output("carbonio/no-mailbox"), exit), 0, ErrAppserverDown.Error()},
		"no mailbox, as error": {
			hostWithOutput("", &checks.ExitError{Code: 1, Stderr: carbonio.Output("carbonio/no-mailbox")}),
			0,
			ErrAppserverDown.Error(),
		},
		"no command":        {checks.Host{Zextras: checkstest.FakeCommands(nil)}, 0, "carbonio-advanced is not installed"},
		"no java":           {hostWithOutput("", &checks.ExitError{Code: 127}), 0, "carbonio-advanced is not installed"},
		"Community Edition": {communityHost, 0, checks.ErrNotInEdition.Error()},
		"plain text": {
			hostWithOutput("accountCount 912", nil),
			0,
			"carbonio core getLicenseInfo did not return valid JSON",
		},
		"cut off": {
			hostWithOutput(carbonio.Output("carbonio/licence")[:30], nil),
			0,
			"did not return valid JSON",
		},
		"unexpected JSON type": {
			hostWithOutput(carbonio.Output("carbonio/empty", "{}", "[1]"), nil),
			0,
			`returned an unexpected type for "response"`,
		},
		"no response field": {hostWithOutput(`{"ok":true}`, nil), 0, `the field "response" is missing`},
		"a failure":         {hostWithOutput("", exit), 0, "carbonio exited with status 1"},
	}

	for name, test := range tests {
		var got struct{ AccountCount int }
		err := RunJSON(t.Context(), test.host, &got, "core", "getLicenseInfo")
		require.Equal(t, test.want, got.AccountCount, name)

		if test.wantErr == "" {
			require.NoError(t, err, name)
		} else {
			require.ErrorContains(t, err, test.wantErr, name)
		}
	}
}

func FuzzDecode(f *testing.F) {
	f.Add(carbonio.Output("carbonio/refused"))
	f.Add("working " + carbonio.JSONListing("{}"))
	f.Fuzz(func(t *testing.T, text string) {
		var into map[string]any
		if err := decodeResponseEnvelope(text, &into); err == nil {
			require.True(t, json.Valid([]byte(text[strings.Index(text, "{"):])), "accepted text that is not JSON")
		}
	})
}

func FuzzLicence(f *testing.F) {
	f.Add(carbonio.Output("carbonio/licence"))
	f.Add(carbonio.Output("carbonio/licence-of-modules"))
	f.Fuzz(func(t *testing.T, text string) { _, _ = ReadLicenceWithGrants(t.Context(), hostWithOutput(text, nil)) })
}

func TestLocalConfig(t *testing.T) {
	config := carbonio.LocalConfigXML("zimbra_server_hostname", "mbox1.example.com", "ldap_root_password",
		"s3 &amp; cret")
	var learned []string

	host := checks.Host{
		Files:   checkstest.FakeFiles(map[string]string{strings.TrimPrefix(localConfigPath, "/"): config}),
		Learned: func(s string) { learned = append(learned, s) },
	}

	tests := map[string]string{
		"zimbra_server_hostname": "mbox1.example.com",
		"ldap_root_password":     "s3 & cret",
		"ldap_port":              "",
	}

	for key, want := range tests {
		got, err := LocalConfig(host, key)
		require.NoError(t, err)
		require.Equal(t, want, got)
	}

	require.Equal(t, []string{"s3 & cret", "s3 &amp; cret"}, xslices.SortedUnique(learned))

	_, err := LocalConfig(checks.Host{Files: checkstest.FakeFiles(nil)}, "x")
	require.ErrorIs(t, err, fs.ErrNotExist)

	_, err = LocalConfig(checks.Host{Files: checkstest.DenyingFS{}}, "x")
	require.ErrorContains(t, err, "run carbonio-check as root")
	require.ErrorIs(t, err, fs.ErrPermission)
}

func TestBrokenLocalConfigIsNotQuoted(t *testing.T) {
	for _, password := range []string{"a&Plum7", "a<Plum7>"} {
		config := carbonio.LocalConfigXML("zimbra_ldap_password", password)
		host := checks.Host{Files: checkstest.FakeFiles(map[string]string{localConfigPath[1:]: config})}

		_, err := LocalConfig(host, "ldap_url")

		require.Error(t, err)
		require.Regexp(t, `: XML syntax error on line \d+$`, err.Error())
	}
}
