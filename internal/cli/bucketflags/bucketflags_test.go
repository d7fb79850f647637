package bucketflags

import (
	"testing"

	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/s3"
	"carbonio-check/internal/cli/config"
	"carbonio-check/platform"
)

const connectorID = "c6d71d55-9497-44e6-bf46-046d5598d940"

func configWith(buckets ...platform.Bucket) config.Config {
	loaded := config.Config{Settings: checks.Settings{}}
	s3.BucketsSetting.Set(loaded.Settings, buckets)
	return loaded
}

func TestConnectorIDIsAnsweredWithCarboniosCommand(t *testing.T) {
	for _, loaded := range []config.Config{configWith(), configWith(platform.Bucket{Bucket: "mail"})} {
		_, err := Flags{Name: connectorID}.Select(loaded)
		require.ErrorContains(t, err, "26.9 or later:\n  su - zextras -c 'carbonio powerstore s3Connector test "+connectorID+"'\n"+
			"Before 26.9, run:\n  su - zextras -c 'carbonio core testS3Connection "+connectorID+"'")
	}

	_, err := Flags{Name: connectorID + "'; reboot"}.Select(configWith())
	require.ErrorContains(t, err, "no bucket is selected")
}

func TestBucketMayBeNamedLikeAConnector(t *testing.T) {
	for endpoint, loaded := range map[string]config.Config{
		"":                       configWith(platform.Bucket{Bucket: connectorID}),
		"https://s3.example.com": configWith(),
	} {
		bucket, err := Flags{Name: connectorID, Endpoint: endpoint}.Select(loaded)
		require.NoError(t, err)
		require.Equal(t, connectorID, bucket.Bucket)
	}
}
