package fleetproto

import (
	"bytes"
	"encoding/base64"
	"encoding/json"
	"io"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/internal/cli/config"
	"carbonio-check/platform"
	"carbonio-check/runner"
)

func TestSecretIsNotATemplateForAnsible(t *testing.T) {
	t.Setenv("PASSWORD", "{{ 6 * 7 }}")
	ref := platform.SecretRef{Env: "PASSWORD"}
	request := Request{Secrets: ResolveSecrets(config.Config{}, ref)}

	sent, err := json.Marshal(request)
	require.NoError(t, err)
	require.NotContains(t, string(sent), "{{")

	secret, err := request.LookupSecret(ref)
	require.NoError(t, err)
	require.Equal(t, "{{ 6 * 7 }}", secret)
}

func TestFindSecretRefs(t *testing.T) {
	password := platform.SecretRef{File: "/root/password"}
	accessKey := platform.SecretRef{Env: "ACCESS_KEY"}
	settings := checks.Settings{
		"logins.postgres": platform.Login{User: "admin", Password: password},
		"s3":              []platform.Bucket{{AccessKey: accessKey}},
		"policy.mtu":      1500,
	}

	require.ElementsMatch(t, []platform.SecretRef{password, accessKey}, config.Config{Settings: settings}.SecretRefs())
}

func TestReadRequest(t *testing.T) {
	readEncoded := func(text string) (*Request, error) {
		return ReadRequest(strings.NewReader(base64.StdEncoding.EncodeToString([]byte(text))))
	}

	request, err := readEncoded(`{"run": "r1", "inventory": "e30="}`)
	require.NoError(t, err)
	require.Equal(t, "r1", request.RunID)

	for _, invalid := range []string{"", "Hello!", `{"run": "r1"}`} {
		_, err := readEncoded(invalid)
		require.ErrorContains(t, err, "needs a request from carbonio-check fleet", invalid)
	}
}

func TestDecompressObservationsAcceptsBothForms(t *testing.T) {
	node := runner.Node{Scope: checks.Scope{Vantages: []checks.Vantage{{Node: "mta1", Phase: checks.Health}}}}
	var plain, compressed bytes.Buffer
	require.NoError(t, runner.WriteObservations(&plain, node))
	require.NoError(t, WriteObservations(&compressed, node))
	want := plain.String()

	for _, input := range []io.Reader{&plain, &compressed} {
		reader, err := DecompressObservations(input)
		require.NoError(t, err)
		got, err := io.ReadAll(reader)
		require.NoError(t, err)
		require.Equal(t, want, string(got))
	}
}

func TestInventoryIsNotATemplateForAnsible(t *testing.T) {
	inventory, err := platform.ParseInventory("inventory", strings.NewReader(`mta1 ansible_user="{{ vault_user }}"`))
	require.NoError(t, err)
	require.True(t, hasValuesOnlyAnsibleCanRead(inventory))

	sent, err := json.Marshal(Request{Inventory: inventory})
	require.NoError(t, err)
	require.NotContains(t, string(sent), "{{")

	var received Request
	completed := `{"additions": {"evaluated": {"mta1": {"ansible_user": "admin"}}}, ` + string(sent[1:])
	require.NoError(t, json.Unmarshal([]byte(completed), &received))
	require.Equal(t, inventory.Groups, received.Inventory.Groups)
	require.Equal(t, "admin", received.Inventory.KnownValuesByHost("ansible_user")["mta1"])
}
