package platform

import (
	"encoding/json"
	"net/netip"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// Types that are encoded as strings must survive a JSON round trip.
func TestValuesSurviveJSON(t *testing.T) {
	type values struct {
		Release Release
		Zero    Release
		Wait    Duration
	}

	original := values{Release{25, 9, 2}, Release{}, Duration(1500 * time.Millisecond)}
	encoded, err := json.Marshal(original)
	require.NoError(t, err)
	require.JSONEq(t, `{"Release":"25.9.2","Zero":"","Wait":"1.5s"}`, string(encoded))

	var got values
	require.NoError(t, json.Unmarshal(encoded, &got))
	require.Equal(t, original, got)
	require.Error(t, json.Unmarshal([]byte(`{"Wait":"soon"}`), &got))
	require.Error(t, json.Unmarshal([]byte(`{"Release":"soon"}`), &got))
}

func TestLogin(t *testing.T) {
	require.NoError(t, Login{"x", SecretRef{Env: "X"}}.Validate())
	require.EqualError(t, Login{}.Validate(), "user is missing")
	require.ErrorContains(t, Login{User: "x"}.Validate(), "password: expected either env")
	require.Equal(t, "$X", SecretRef{Env: "X"}.String())
	require.Equal(t, "/root/x", SecretRef{File: "/root/x"}.String())
}

func TestSourceString(t *testing.T) {
	require.Equal(t, "Carbonio documentation, Requirements (26.6)", SourceManualRequirements.String())
	require.Equal(t, "Carbonio documentation, Requirements (26.6): network",
		SourceManualRequirements.WithDetail("network").String())
	require.Empty(t, SourceManualRequirements.Detail, "WithDetail does not modify its receiver")
}

func TestDisplayFormats(t *testing.T) {
	require.Equal(t, "10.0.0.7:9092", Node{Address: netip.MustParseAddr("10.0.0.7")}.AddressWithPort(9092))
	require.Empty(t, Node{}.AddressWithPort(9092))
	require.Equal(t, "Kafka", ComponentKafka.Title())
	require.Equal(t, "carbonio-ha at s3.example.com:9000",
		Bucket{Endpoint: "https://s3.example.com:9000/", Bucket: "carbonio-ha"}.String())
}
