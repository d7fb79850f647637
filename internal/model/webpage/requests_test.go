package webpage

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"carbonio-check/checks"
	"carbonio-check/platform"
)

func TestFirstRequestsFollowReleaseAndEdition(t *testing.T) {
	assert.Equal(t, []Request{Components}, FirstRequests(platform.Release25_6, checks.EditionCommunity))
	assert.Equal(t, []Request{LoginVersions, Components}, FirstRequests(platform.Release25_6, checks.EditionAdvanced))
	assert.Equal(t, []Request{Catalog, Components}, FirstRequests(platform.Release25_9, checks.EditionCommunity))
	assert.Equal(t, Requests, FirstRequests(platform.Newest, checks.EditionAdvanced))
}
