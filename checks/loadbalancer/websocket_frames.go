package loadbalancer

import (
	"encoding/binary"
	"fmt"
	"io"
)

// These are the parts of a WebSocket frame's first two bytes (RFC 6455, section 5.2).
const (
	frameReservedBits = 0x70
	frameOpcodeBits   = 0x0f
	frameMaskBit      = 0x80

	opcodeClose = 0x8
	opcodePong  = 0xa

	// These two values of the length field announce a length of two or eight bytes.
	lengthIn2Bytes = 126
	lengthIn8Bytes = 127
)

// awaitPong reads a server's WebSocket frames until one is a Pong, the only answer to a ping (RFC 6455, section 5.5.2).
// If the server closes the WebSocket or sends something that is no frame, it returns a short description of that.
func awaitPong(reader io.Reader) (unexpected string, err error) {
	for {
		var header [2]byte
		if _, err := io.ReadFull(reader, header[:]); err != nil {
			return "", err
		}
		if header[0]&frameReservedBits != 0 || header[1]&frameMaskBit != 0 || header[1] == lengthIn8Bytes {
			return "no WebSocket frame", nil // A length of eight bytes is valid, but exceeds what we read in all.
		}

		length := uint16(header[1])
		if length == lengthIn2Bytes {
			if err := binary.Read(reader, binary.BigEndian, &length); err != nil {
				return "", err
			}
		}
		payload := make([]byte, length)
		if _, err := io.ReadFull(reader, payload); err != nil {
			return "", err
		}

		switch opcode := header[0] & frameOpcodeBits; {
		case opcode == opcodePong:
			return "", nil
		case opcode == opcodeClose && len(payload) >= 2:
			return fmt.Sprintf("WebSocket Close %d", binary.BigEndian.Uint16(payload)), nil
		case opcode == opcodeClose:
			return "WebSocket Close", nil
		}
	}
}
