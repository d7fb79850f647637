package s3

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/assert"

	"carbonio-check/s3bench/store"
)

func TestAnErrorIsWordedFromItsParts(t *testing.T) {
	for want, failed := range map[string]*store.Error{
		"a PUT request returned HTTP 403 (AccessDenied)":                 {Op: "put", Message: "Access Denied.", Code: "AccessDenied", Status: 403},
		"a GET request returned HTTP 404 (NoSuchKey)":                    {Op: "get", Message: "NoSuchKey", Code: "NoSuchKey", Status: 404},
		`the request "upload part" returned HTTP 400 (Bad, "too small")`: {Op: "upload part", Message: "too small", Code: "Bad", Status: 400},
		"a LIST request failed (connection refused)":                     {Op: "list", Message: "connection refused"},
	} {
		assert.Equal(t, want, newStepOutcome(stepPut, failed).errorClause())
		assert.Equal(t, want, stepOutcome{Error: failed.Error()}.errorClause(), "as an earlier release has stored it")
	}

	misleading := &store.Error{Op: "put", Message: "a proxy wrote (Denied, HTTP 403)"}
	assert.Regexp(t, "^a PUT request failed ", newStepOutcome(stepPut, misleading).errorClause())
	assert.Nil(t, newRequestError(fmt.Errorf("test objects cannot be deleted: %w", misleading)))
}
