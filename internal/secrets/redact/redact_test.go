package redact

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestMapJSONStrings(t *testing.T) {
	upper := func(key, s string) string {
		if key == "k" {
			return strings.ToUpper(s)
		}
		return s
	}

	tests := map[string]string{
		``:                                  ``,
		`null`:                              `null`,
		`1`:                                 `1`,
		`"a"`:                               `"a"`,
		`{"k":"a\"b","n":12,"o":["k","c"]}`: `{"k":"A\"B","n":12,"o":["k","c"]}`,
		`{"k":["a","b",{"k":"c"}],"x":"a"}`: `{"k":["A","B",{"k":"C"}],"x":"a"}`,
	}

	for in, want := range tests {
		assert.Equal(t, want, string(MapJSONStrings([]byte(in), upper)))
	}
}

func FuzzMapStrings(f *testing.F) {
	f.Add([]byte(`{"k":"a\"b","n":12}`))
	f.Fuzz(func(t *testing.T, text []byte) {
		if !json.Valid(text) {
			return
		}
		same := MapJSONStrings(text, func(_, s string) string { return s })
		assert.Equal(t, string(text), string(same))
	})
}
