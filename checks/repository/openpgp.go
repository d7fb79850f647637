package repository

import (
	"crypto/sha1"
	"crypto/sha256"
	"fmt"
	"slices"
)

const (
	// publicKeyPacketType is the type of the packet that starts each key of a keyring (RFC 9580 §5.5.1.1).
	publicKeyPacketType = 6

	maxFingerprints = 10
)

// primaryFingerprints returns the distinct fingerprints of the first primary keys in a binary OpenPGP keyring.
// It stops at the first packet that it cannot read.
func primaryFingerprints(keyring []byte) []string {
	var fingerprints []string
	for len(fingerprints) < maxFingerprints {
		packetType, body, rest, ok := cutPacket(keyring)
		if !ok {
			break
		}
		keyring = rest

		if packetType == publicKeyPacketType && !slices.Contains(fingerprints, keyFingerprint(body)) {
			fingerprints = append(fingerprints, keyFingerprint(body))
		}
	}
	return fingerprints
}

// keyFingerprint returns the fingerprint of a public key packet (RFC 9580 §5.5.4). Any key that is not of version 4 is
// hashed as one of version 6, which is enough to tell it from the vendors' keys.
func keyFingerprint(body []byte) string {
	size := len(body)
	if size > 0 && body[0] == 4 {
		return fmt.Sprintf("%X", sha1.Sum(append([]byte{0x99, byte(size >> 8), byte(size)}, body...)))
	}

	header := []byte{0x9b, byte(size >> 24), byte(size >> 16), byte(size >> 8), byte(size)}
	return fmt.Sprintf("%X", sha256.Sum256(append(header, body...)))
}

// cutPacket splits off the first OpenPGP packet (RFC 9580 §4.2). It reports false for a truncated packet, and for one
// without a fixed length, which no keyring has.
func cutPacket(data []byte) (packetType byte, body, rest []byte, ok bool) {
	if len(data) < 3 || data[0]&0x80 == 0 {
		return 0, nil, nil, false
	}

	// The length is a big-endian number from lengthStart to bodyStart, plus an offset.
	var lengthStart, bodyStart int
	var offset int64
	packetType = data[0] & 0x3f

	switch isLegacy := data[0]&0x40 == 0; {
	case isLegacy && data[0]&3 < 3:
		packetType >>= 2
		lengthStart, bodyStart = 1, 1+1<<(data[0]&3)
	case !isLegacy && data[1] < 192:
		lengthStart, bodyStart = 1, 2
	case !isLegacy && data[1] < 224:
		lengthStart, bodyStart = 1, 3
		offset = 192 - 192<<8
	case !isLegacy && data[1] == 255:
		lengthStart, bodyStart = 2, 6
	}
	if bodyStart == 0 || bodyStart > len(data) {
		return 0, nil, nil, false
	}

	var length int64
	for _, b := range data[lengthStart:bodyStart] {
		length = length<<8 | int64(b)
	}
	length += offset

	data = data[bodyStart:]
	if length > int64(len(data)) {
		return 0, nil, nil, false
	}
	return packetType, data[:length], data[length:], true
}
