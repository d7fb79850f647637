// Package store is the program's only interface to S3 object storage. It wraps the minio-go library.
//
// A [Store] can read anywhere in a bucket. Writing is possible only through a [Namespace], which confines a run to
// its own prefix, records every key before it is sent, and deletes nothing but those keys (clean.go).
// If a run is killed, [ListLeftovers] and [RemoveLeftovers] find its objects again with the help of the run's
// manifest, and leave everything else alone.
//
// The package exists to diagnose a storage server, so it reports the server's behaviour faithfully. It counts every
// dropped connection instead of retrying silently (connections.go), and it reads each response before the library
// can misinterpret it (response.go). It also limits the size of responses, and removes credentials from errors.
//
// Start reading at store.go and namespace.go.
package store
