package store

import (
	"context"
	"errors"
	"io"

	"github.com/minio/minio-go/v7"
)

// A MultipartUpload is a multipart upload in progress.
type MultipartUpload struct {
	Name string
	ID   string
	key  string
}

// An UploadedPart is a part of a multipart upload that the server has received.
type UploadedPart struct {
	Number int
	ETag   string
}

// CreateMultipart starts a multipart upload of the named object.
func (n *Namespace) CreateMultipart(ctx context.Context, name string) (MultipartUpload, error) {
	key, err := n.prepareWrite(ctx, name, func(state *objectKeyContents) { state.mayHaveUnknownUpload = true })
	if err != nil {
		return MultipartUpload{}, err
	}

	ctx, cancel := withWriteGracePeriod(ctx)
	defer cancel()
	ctx, trace := startCallRecord(ctx)

	uploadID, err := n.store.client.NewMultipartUpload(ctx, n.store.bucket, key, n.putOptions())
	if err == nil && uploadID == "" {
		err = errors.New("the server returned no ID for the upload")
	}
	if err != nil {
		return MultipartUpload{}, n.store.wrapError("create multipart", trace, err)
	}

	n.updateKey(key, func(state *objectKeyContents) {
		state.mayHaveUnknownUpload = false
		state.uploadIDs = append(state.uploadIDs, uploadID)
	})
	return MultipartUpload{Name: name, ID: uploadID, key: key}, nil
}

// UploadPart uploads one part. Parts are numbered from 1, and all but the last must have at least 5 MiB.
func (n *Namespace) UploadPart(
	ctx context.Context,
	upload MultipartUpload,
	number int,
	body io.Reader,
	size int64,
) (UploadedPart, error) {
	ctx, cancel := withWriteGracePeriod(ctx)
	defer cancel()
	ctx, trace := startCallRecord(ctx)

	var part minio.ObjectPart
	err := n.store.sendPreferablyUnsigned(body, func(unsigned bool) (err error) {
		options := minio.PutObjectPartOptions{DisableContentSha256: unsigned}
		part, err = n.store.client.PutObjectPart(ctx, n.store.bucket, upload.key, upload.ID, number, body, size, options)
		return n.store.wrapError("upload part", trace, err)
	})
	return UploadedPart{Number: number, ETag: part.ETag}, err
}

// CompleteMultipart assembles the uploaded parts into an object.
func (n *Namespace) CompleteMultipart(
	ctx context.Context,
	upload MultipartUpload,
	parts []UploadedPart,
) (ObjectInfo, error) {
	n.updateKey(upload.key, markWriteUnconfirmed)

	completeParts := make([]minio.CompletePart, len(parts))
	for i, part := range parts {
		completeParts[i] = minio.CompletePart{PartNumber: part.Number, ETag: part.ETag}
	}

	ctx, cancel := withWriteGracePeriod(ctx)
	defer cancel()
	ctx, trace := startCallRecord(ctx)

	object, err := n.store.client.CompleteMultipartUpload(
		ctx, n.store.bucket, upload.key, upload.ID, completeParts, minio.PutObjectOptions{},
	)
	// The library also insists on the bucket's name in the response.
	if err != nil && !trace.hasAnswer("ETag") {
		return ObjectInfo{}, n.store.wrapError("complete multipart", trace, err)
	}

	n.updateKey(upload.key, func(state *objectKeyContents) {
		state.recordWrite(trace.versionID)
		state.uploadIDs = removeID(state.uploadIDs, upload.ID)
	})
	return trace.objectInfo(object.Size, trace.versionID), nil
}

// AbortMultipart cancels a multipart upload and discards its parts.
func (n *Namespace) AbortMultipart(ctx context.Context, upload MultipartUpload) error {
	return n.abortUpload(ctx, upload.key, upload.ID)
}

// abortUpload cancels a multipart upload and stops tracking it.
func (n *Namespace) abortUpload(ctx context.Context, key, uploadID string) error {
	if err := n.store.abortUpload(ctx, key, uploadID); err != nil {
		return err
	}

	n.updateKey(key, func(state *objectKeyContents) { state.uploadIDs = removeID(state.uploadIDs, uploadID) })
	return nil
}

// abortUpload cancels a multipart upload. It is not an error if the upload no longer exists.
func (s *Store) abortUpload(ctx context.Context, key, uploadID string) error {
	ctx, trace := startCallRecord(ctx)

	err := s.wrapError("abort multipart", trace, s.client.AbortMultipartUpload(ctx, s.bucket, key, uploadID))
	if isNotFound(err, "NoSuchUpload") {
		return nil
	}
	return err
}
