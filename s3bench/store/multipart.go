package store

import (
	"context"
	"errors"
	"io"
	"time"

	"github.com/minio/minio-go/v7"
)

// An Upload is a multipart upload under way.
type Upload struct {
	Name string
	ID   string
	key  string
}

// A Part is one that the server has.
type Part struct {
	Number int
	ETag   string
}

// CreateMultipart begins an upload in parts.
func (n *Namespace) CreateMultipart(ctx context.Context, name string) (Upload, error) {
	key, err := n.note(ctx, name, func(o *object) { o.lost = true })
	if err != nil {
		return Upload{}, err
	}
	ctx, cancel := land(ctx)
	defer cancel()
	ctx, trip := withTrip(ctx, false)
	id, err := n.store.core.NewMultipartUpload(ctx, n.store.bucket, key, n.options())
	if err == nil && id == "" {
		err = errors.New("the server returned no ID for the upload")
	}
	if err != nil {
		return Upload{}, n.store.fail("create multipart", trip, err)
	}
	n.update(key, func(o *object) { o.lost, o.uploads = false, append(o.uploads, id) })
	return Upload{Name: name, ID: id, key: key}, nil
}

// UploadPart writes one part; they are counted from 1, and all but the last are
// of at least 5 MiB.
func (n *Namespace) UploadPart(ctx context.Context, u Upload, number int, body io.Reader, size int64) (Part, error) {
	ctx, cancel := land(ctx)
	defer cancel()
	ctx, trip := withTrip(ctx, false)
	var p minio.ObjectPart
	err := n.store.unsignedFirst(body, func(unsigned bool) error {
		var err error
		p, err = n.store.core.PutObjectPart(ctx, n.store.bucket, u.key, u.ID, number, body, size,
			minio.PutObjectPartOptions{DisableContentSha256: unsigned})
		return n.store.fail("upload part", trip, err)
	})
	return Part{Number: number, ETag: p.ETag}, err
}

// Complete makes an object of the parts.
func (n *Namespace) Complete(ctx context.Context, u Upload, parts []Part) (Info, error) {
	n.update(u.key, func(o *object) { o.unsure = true })
	all := make([]minio.CompletePart, len(parts))
	for i, p := range parts {
		all[i] = minio.CompletePart{PartNumber: p.Number, ETag: p.ETag}
	}
	ctx, cancel := land(ctx)
	defer cancel()
	ctx, trip := withTrip(ctx, false)
	i, err := n.store.core.CompleteMultipartUpload(ctx, n.store.bucket, u.key, u.ID, all, minio.PutObjectOptions{})
	if err != nil {
		return Info{}, n.store.fail("complete multipart", trip, err)
	}
	n.update(u.key, func(o *object) {
		o.sent(i.VersionID)
		o.uploads = without(o.uploads, u.ID)
	})
	return trip.info(i.Size, i.ETag, i.VersionID, time.Time{}), nil
}

// Abort gives an upload up, and its parts.
func (n *Namespace) Abort(ctx context.Context, u Upload) error { return n.abort(ctx, u.key, u.ID) }

func (n *Namespace) abort(ctx context.Context, key, id string) error {
	err := n.store.abort(ctx, key, id)
	if err == nil {
		n.update(key, func(o *object) { o.uploads = without(o.uploads, id) })
	}
	return err
}

func (s *Store) abort(ctx context.Context, key, id string) error {
	ctx, trip := withTrip(ctx, false)
	err := s.fail("abort multipart", trip, s.core.AbortMultipartUpload(ctx, s.bucket, key, id))
	if absent(err, "NoSuchUpload") {
		return nil
	}
	return err
}
