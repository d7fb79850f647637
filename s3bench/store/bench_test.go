package store_test

import (
	"crypto/tls"
	"encoding/pem"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"syscall"
	"testing"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"
	"github.com/stretchr/testify/require"

	"carbonio-check/s3bench/store"
)

const benchObjectBytes = 1 << 20

// startNullServer starts a server that responds at once and stores nothing, so that only the client is measured.
func startNullServer(b *testing.B, secure bool) *httptest.Server {
	content := make([]byte, benchObjectBytes)
	server := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		_, _ = io.Copy(io.Discard, r.Body)
		w.Header().Set("ETag", `"x"`)
		w.Header().Set("Last-Modified", "Sat, 21 Nov 2026 10:00:00 GMT")

		if r.Method == http.MethodGet {
			w.Header().Set("Content-Length", fmt.Sprint(len(content)))
			_, _ = w.Write(content)
		}
	}))

	if secure {
		server.StartTLS()
	} else {
		server.Start()
	}

	b.Cleanup(server.Close)
	return server
}

// BenchmarkSeam compares this package with the bare minio.Core, on a server that does no work.
func BenchmarkSeam(b *testing.B) {
	for _, secure := range []bool{false, true} {
		server := startNullServer(b, secure)
		name := map[bool]string{false: "http", true: "https"}[secure]

		core, err := minio.NewCore(server.Listener.Addr().String(), &minio.Options{
			Creds:        credentials.NewStaticV4("AKIDFAKES3", "fake+s3/Secret=Key", ""),
			Region:       "us-east-1",
			Secure:       secure,
			BucketLookup: minio.BucketLookupPath,
			Transport: &http.Transport{
				MaxIdleConnsPerHost: 64,
				DisableCompression:  true,
				TLSClientConfig:     &tls.Config{InsecureSkipVerify: true},
			},
		})
		require.NoError(b, err)

		bucket, err := store.Open(store.Config{
			Endpoint:  server.URL,
			Bucket:    "bucket",
			Region:    "us-east-1",
			PathStyle: true,
			AccessKey: "AKIDFAKES3",
			SecretKey: "fake+s3/Secret=Key",
			CAPEM:     serverCertificatePEM(server),
		})
		require.NoError(b, err)

		namespace := bucket.Namespace(testRunID)
		run := func(operation string, do func(data *store.RandomContent, buffer []byte, i int) error) {
			b.Run(name+"/"+operation, func(b *testing.B) {
				b.SetBytes(benchObjectBytes)
				b.SetParallelism(4) // The parallelism is multiplied by GOMAXPROCS, which gives 8 threads on two CPUs.
				before := processCPUTime(b)

				b.RunParallel(func(pb *testing.PB) {
					data := store.NewRandomContent(1)
					buffer := make([]byte, 256<<10)
					for i := 0; pb.Next(); i++ {
						if err := do(data, buffer, i); err != nil {
							b.Error(err)
							return
						}
					}
				})

				// The CPU time includes the server, whose share is the same for both clients.
				b.ReportMetric(float64(processCPUTime(b)-before)/1e6/float64(b.N), "cpu-ms/op")
			})
		}

		run("put/core", func(content *store.RandomContent, _ []byte, i int) error {
			_, err := core.PutObject(b.Context(), "bucket", "key", content.Reset(uint64(i), benchObjectBytes),
				benchObjectBytes, "", "", minio.PutObjectOptions{DisableContentSha256: true})
			return err
		})

		run("put/ours", func(content *store.RandomContent, _ []byte, i int) error {
			_, err := namespace.Put(b.Context(), "key", content.Reset(uint64(i), benchObjectBytes), benchObjectBytes)
			return err
		})

		run("get/core", func(_ *store.RandomContent, buffer []byte, _ int) error {
			body, _, _, err := core.GetObject(b.Context(), "bucket", "key", minio.GetObjectOptions{})
			if err == nil {
				_, err = io.CopyBuffer(struct{ io.Writer }{io.Discard}, body, buffer)
				body.Close()
			}
			return err
		})

		run("get/ours", func(_ *store.RandomContent, buffer []byte, _ int) error {
			body, _, err := bucket.Get(b.Context(), namespace.Key("key"), 0, -1)
			if err == nil {
				_, err = io.CopyBuffer(struct{ io.Writer }{io.Discard}, body, buffer)
				body.Close()
			}
			return err
		})
	}
}

// processCPUTime returns the CPU time that this process has used.
func processCPUTime(b *testing.B) int64 {
	var u syscall.Rusage
	require.NoError(b, syscall.Getrusage(syscall.RUSAGE_SELF, &u))
	return u.Utime.Nano() + u.Stime.Nano()
}

func serverCertificatePEM(server *httptest.Server) []byte {
	if server.Certificate() == nil {
		return nil
	}
	var b strings.Builder
	_ = pem.Encode(&b, &pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw})
	return []byte(b.String())
}

func BenchmarkData(b *testing.B) {
	content := store.NewRandomContent(1)
	p := make([]byte, 256<<10)
	b.SetBytes(int64(len(p)))
	for i := 0; b.Loop(); i++ {
		_, _ = content.Reset(uint64(i), int64(len(p))).Read(p)
	}
}
