package report

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestANameIsMentionedOnlyAsWholeWords(t *testing.T) {
	for _, test := range []struct {
		text, name string
		want       bool
	}{
		{"mbox1", "mbox1", true},
		{"mbox1.example.com responds", "mbox1", true},
		{"mbox12 responds", "mbox1", false},
		{"oldmbox1 responds", "mbox1", false},
		{"mbox12 follows mbox1", "mbox1", true},
		{"caffè responds", "caff", false},
		{"/opt/zextras is on /opt", "/zextras", true},
		{"/optional is not opt", "/opt", false},
		{"/opt is on /", "/", true},
		{"mbox1 responds", "", true},
	} {
		assert.Equal(t, test.want, mentionsName(test.text, test.name), "%q in %q", test.name, test.text)
	}
}
