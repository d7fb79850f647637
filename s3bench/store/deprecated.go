// This file keeps the names of release 0.3.0 working. Nothing in the project uses them.

package store

import (
	"context"
)

// Deprecated: Use [RootPrefix].
const Root = RootPrefix

// Deprecated: Use [ParseKey].
func Name(key string) (run, name string, ok bool) { return ParseKey(key) }

// Deprecated: Use [ErrorCode].
func Code(err error) string { return ErrorCode(err) }

// Deprecated: Use [IsServerFault].
func ServerFault(status int, code string) bool { return IsServerFault(status, code) }

// Deprecated: Use [ErrListingTruncated].
var ErrMore = ErrListingTruncated

// Deprecated: Use [ListLeftovers].
func Leftovers(ctx context.Context, s *Store, run string) ([]Leftover, error) {
	return ListLeftovers(ctx, s, run)
}

// Deprecated: Use [RemoveLeftovers].
func Remove(ctx context.Context, s *Store, all []Leftover) (left []Leftover, err error) {
	return RemoveLeftovers(ctx, s, all)
}

// Deprecated: Use [LifecycleRule].
type Rule = LifecycleRule

// Deprecated: Use [LifecycleTransition].
type Move = LifecycleTransition

// Deprecated: Use [RandomContent].
type Data = RandomContent

// Deprecated: Use [NewRandomContent].
func NewData(seed uint64) *RandomContent { return NewRandomContent(seed) }

// Deprecated: Use [RandomContent.Fork].
func (d *RandomContent) Another() *RandomContent { return d.Fork() }

// Deprecated: Use [ObjectInfo].
type Info = ObjectInfo

// Deprecated: Use [ListedObject].
type Object = ListedObject

// Deprecated: Use [MultipartUpload].
type Upload = MultipartUpload

// Deprecated: Use [UploadedPart].
type Part = UploadedPart

// Deprecated: Use [Error.IsThrottled].
func (e *Error) Throttled() bool { return e.IsThrottled() }

// Deprecated: Use [Error.IsServerFailure].
func (e *Error) Failed() bool { return e.IsServerFailure() }

// Deprecated: Use [Error.IsStorageFull].
func (e *Error) Full() bool { return e.IsStorageFull() }

// Deprecated: Use [Error.IsConnectionLost].
func (e *Error) Lost() bool { return e.IsConnectionLost() }

// Deprecated: Use [Error.CanonicalCode].
func (e *Error) Meaning() string { return e.CanonicalCode() }

// Deprecated: Use [Leftover.NeedsRunID].
func (l Leftover) Unnamed() bool { return l.NeedsRunID() }

// Deprecated: Use [Store.LostConnections].
func (s *Store) Lost() int64 { return s.LostConnections() }

// Deprecated: Use [Store.PayloadProtection].
func (s *Store) Payload() string { return s.PayloadProtection() }

// Deprecated: Use [Store.VerifyAccess].
func (s *Store) Exists(ctx context.Context) error { return s.VerifyAccess(ctx) }

// Deprecated: Use [Store.HasObjectLock].
func (s *Store) Lock(ctx context.Context) (bool, error) { return s.HasObjectLock(ctx) }

// Deprecated: Use [Namespace.CleanExceptManifest].
func (n *Namespace) Tidy(ctx context.Context) (left []string, err error) {
	return n.CleanExceptManifest(ctx)
}

// Deprecated: Use [Namespace.ManifestSize].
func (n *Namespace) Overhead() int64 { return n.ManifestSize() }

// Deprecated: Use [Namespace.PutWithChecksum].
func (n *Namespace) PutChecked(ctx context.Context, name string, body []byte, trailer bool) error {
	return n.PutWithChecksum(ctx, name, body, trailer)
}

// Deprecated: Use [Namespace.CompleteMultipart].
func (n *Namespace) Complete(ctx context.Context, u MultipartUpload, parts []UploadedPart) (ObjectInfo, error) {
	return n.CompleteMultipart(ctx, u, parts)
}

// Deprecated: Use [Namespace.AbortMultipart].
func (n *Namespace) Abort(ctx context.Context, u MultipartUpload) error {
	return n.AbortMultipart(ctx, u)
}
