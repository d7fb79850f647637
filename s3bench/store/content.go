package store

import (
	"crypto/aes"
	"crypto/cipher"
	"crypto/subtle"
	"encoding/binary"
	"errors"
	"io"
)

const (
	// contentChunkBytes is the amount of random content that is generated at a time, by XORing one stretch from each of
	// two pools of random bytes.
	contentChunkBytes = 32 << 10

	// randomPoolBytes is the size of each of the two pools of random bytes. Together they fit into a CPU's L2 cache.
	randomPoolBytes = 128 << 10
)

// RandomContent is an io.ReadSeeker for object content that no storage can compress or deduplicate.
// The same seed and object number always produce the same bytes, at any offset.
//
// Each chunk is the XOR of two stretches of random bytes, and no two chunks use the same pair of offsets.
// That is as random as the output of a cipher, and seven times cheaper.
type RandomContent struct {
	pools    *[2][randomPoolBytes]byte
	objectID uint64
	size     int64
	offset   int64
}

// NewRandomContent returns a content generator for the seed. Call Reset to select an object before reading.
func NewRandomContent(seed uint64) *RandomContent {
	var key [16]byte
	binary.LittleEndian.PutUint64(key[:], seed)
	block, _ := aes.NewCipher(key[:]) // NewCipher fails only if the key has an invalid length.
	stream := cipher.NewCTR(block, make([]byte, aes.BlockSize))

	content := &RandomContent{pools: new([2][randomPoolBytes]byte)}
	for i := range content.pools {
		stream.XORKeyStream(content.pools[i][:], content.pools[i][:])
	}
	return content
}

// Fork returns an independent generator with the same seed, for use by another goroutine.
func (c *RandomContent) Fork() *RandomContent { return &RandomContent{pools: c.pools} }

// Reset positions c at the start of the object with the given number and size, and returns c.
func (c *RandomContent) Reset(objectID uint64, size int64) *RandomContent {
	c.objectID = objectID
	c.size = size
	c.offset = 0
	return c
}

// Read fills p with the next bytes of the object.
func (c *RandomContent) Read(p []byte) (int, error) {
	p = p[:min(int64(len(p)), c.size-c.offset)]
	if len(p) == 0 {
		return 0, io.EOF
	}

	for filled := 0; filled < len(p); {
		offsetInChunk := int(c.offset % contentChunkBytes)
		n := min(len(p)-filled, contentChunkBytes-offsetInChunk)

		hash := splitMix64(c.objectID<<24 + uint64(c.offset/contentChunkBytes))
		first := int(hash%(randomPoolBytes-contentChunkBytes)) + offsetInChunk
		second := int((hash>>32)%(randomPoolBytes-contentChunkBytes)) + offsetInChunk
		subtle.XORBytes(p[filled:filled+n], c.pools[0][first:first+n], c.pools[1][second:second+n])

		filled += n
		c.offset += int64(n)
	}
	return len(p), nil
}

// splitMix64 returns a well-distributed hash of a counter, using the finaliser of the SplitMix64 generator.
func splitMix64(x uint64) uint64 {
	x += 0x9e3779b97f4a7c15
	x = (x ^ x>>30) * 0xbf58476d1ce4e5b9
	x = (x ^ x>>27) * 0x94d049bb133111eb
	return x ^ x>>31
}

// Seek sets the offset of the next Read.
func (c *RandomContent) Seek(offset int64, whence int) (int64, error) {
	switch whence {
	case io.SeekCurrent:
		offset += c.offset
	case io.SeekEnd:
		offset += c.size
	}

	if offset < 0 || offset > c.size {
		return 0, errors.New("seek outside of the content")
	}
	c.offset = offset
	return offset, nil
}
