package english_test

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"carbonio-check/internal/words/english"
)

func TestShortenNodeNameKeepsThePort(t *testing.T) {
	for name, want := range map[string]string{
		"svc1.example.com":      "svc1",
		"svc1.example.com:9092": "svc1:9092",
		"127.0.0.1:8008":        "127.0.0.1:8008",
		"[::1]:389":             "[::1]:389",
		"2001:db8::1":           "2001:db8::1",
	} {
		assert.Equal(t, want, english.ShortenNodeName(name))
	}
}
