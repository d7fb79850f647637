package store_test

import (
	"fmt"
	"net/http"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/fixtures/fakes3"
	"carbonio-check/s3bench/store"
)

// A bucket configuration that the server does not implement counts as absent. One that it reports must be read
// regardless of the name of the root element.
func TestProperties(t *testing.T) {
	const missing = "<Error><Code>NotImplemented</Code><Message>Unimplemented action</Message></Error>"
	tests := map[string]struct {
		status     int
		body       string
		versioning string
		err        string
	}{
		"not implemented on Garage": {status: 501, body: missing, versioning: "", err: ""},
		"method not allowed": {
			status:     405,
			body:       "<Error><Code>MethodNotAllowed</Code></Error>",
			versioning: "",
			err:        "",
		},
		"another element, as moto sends": {
			status:     200,
			body:       `<GetBucketVersioningResponse xmlns="http://s3.amazonaws.com/doc/2006-03-01/"><Status>Enabled</Status></GetBucketVersioningResponse>`,
			versioning: "Enabled",
			err:        "",
		},
		"an unknown root element with the field": {
			status:     200,
			body:       "<Versioning><Status>Enabled</Status></Versioning>",
			versioning: "Enabled",
			err:        "",
		},
		"an error with the field": {
			status:     200,
			body:       "<Error><Code>InternalError</Code><Status>Enabled</Status></Error>",
			versioning: "",
			err:        "versioning: InternalError (HTTP 200)",
		},
		"an unknown root element with the field of another request": {
			status:     200,
			body:       "<rss><UploadId>1</UploadId></rss>",
			versioning: "",
			err:        "versioning: expected an S3 response, but received an unknown format (HTTP 200)",
		},
		"refused by a proxy": {
			status:     405,
			body:       "<html><title>Not Allowed</title></html>",
			versioning: "",
			err:        "versioning: Not Allowed (HTTP 405)",
		},
		"denied": {
			status:     403,
			body:       "<Error><Code>AccessDenied</Code></Error>",
			versioning: "",
			err:        "versioning: AccessDenied (HTTP 403)",
		},
	}

	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			intercept := func(w http.ResponseWriter, r *http.Request) bool {
				others := test.status != http.StatusOK &&
					(respondIfQueryHas(w, r, "object-lock", test.status, test.body) ||
						respondIfQueryHas(w, r, "lifecycle", test.status, test.body))
				return others || respondIfQueryHas(w, r, "versioning", test.status, test.body)
			}

			_, bucket := startFakeS3(t, fakes3.Options{Intercept: intercept})
			versioning, err := bucket.Versioning(t.Context())
			assert.Equal(t, test.versioning, versioning)

			if test.err != "" {
				require.EqualError(t, err, test.err)
				return
			}

			require.NoError(t, err)
			locked, err := bucket.HasObjectLock(t.Context())
			require.NoError(t, err)
			assert.False(t, locked)

			rules, err := bucket.Lifecycle(t.Context())
			require.NoError(t, err)
			assert.Empty(t, rules)
		})
	}
}

// Servers report a bucket without lifecycle rules in several ways. An unknown filter must still count as a filter.
func TestLifecycle(t *testing.T) {
	const rule = "<LifecycleConfiguration><Rule><ID>a</ID><Status>Enabled</Status><Filter>%s</Filter><Expiration><Days>30</Days></Expiration></Rule></LifecycleConfiguration>"
	tests := map[string]struct {
		status int
		body   string
		want   []store.LifecycleRule
		err    string
	}{
		"none on S3":              {status: 404, body: "<Error><Code>NoSuchLifecycleConfiguration</Code></Error>"},
		"none on Garage":          {status: 404},
		"none on an older Garage": {status: 204},
		"another page": {
			status: 404,
			body:   "<html><title>Nothing here</title></html>",
			err:    "lifecycle: Nothing here (HTTP 404)",
		},
		"all objects": {
			status: 200,
			body:   fmt.Sprintf(rule, "<Prefix></Prefix>"),
			want:   []store.LifecycleRule{{ID: "a", Deletes: "30 days"}},
		},
		"Ceph's archive zone": {
			status: 200,
			body:   fmt.Sprintf(rule, "<ArchiveZone/>"),
			want:   []store.LifecycleRule{{ID: "a", Deletes: "30 days", Limited: true}},
		},
		"archive zone and prefix": {
			status: 200,
			body:   fmt.Sprintf(rule, "<And><Prefix>b</Prefix><ArchiveZone/></And>"),
			want:   []store.LifecycleRule{{ID: "a", Prefix: "b", Deletes: "30 days", Limited: true}},
		},
	}

	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			intercept := func(w http.ResponseWriter, r *http.Request) bool {
				return respondIfQueryHas(w, r, "lifecycle", test.status, test.body)
			}

			_, bucket := startFakeS3(t, fakes3.Options{Intercept: intercept})
			rules, err := bucket.Lifecycle(t.Context())
			if test.err != "" {
				require.EqualError(t, err, test.err)
				return
			}

			require.NoError(t, err)
			assert.Equal(t, test.want, rules)
		})
	}
}
