package checks_test

import (
	"errors"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"carbonio-check/checks"
)

// Amounts may change between runs without being news. Addresses, names and versions may not.
func TestWithoutAmounts(t *testing.T) {
	textf := checks.Textf
	night := time.Date(2026, 12, 24, 3, 0, 0, 0, time.UTC)

	tests := []struct {
		a, b checks.Text
		same bool
	}{
		{textf("%d of %d voted, %.1f %%", 2, 3, 66.7), textf("%d of %d voted, %.1f %%", 3, 3, 100.0), true},
		{textf("%s free", checks.Amount("12 GB")), textf("%s free", checks.Amount("9.5 GB")), true},
		{
			textf("%v behind since %s", time.Minute, night),
			textf("%v behind since %s", time.Hour, night.AddDate(0, 0, 1)),
			true,
		},
		{textf("slow: %s", textf("%v", time.Second)), textf("slow: %s", textf("%v", time.Minute)), true},
		{
			textf("%s", checks.TextLines{textf("svc1: %#x", 6)}),
			textf("%s", checks.TextLines{textf("svc1: %#x", 7)}),
			true,
		},
		{textf("runs PostgreSQL %s", "16.1"), textf("runs PostgreSQL %s", "16.2"), false},
		{textf("%s does not respond", "svc1"), textf("%s does not respond", "svc2"), false},
		{
			textf("%s", checks.TextLines{textf("port %s", "389")}),
			textf("%s", checks.TextLines{textf("port %s", "636")}),
			false,
		},
	}

	for _, test := range tests {
		assert.Equal(t, test.same, test.a.WithoutAmounts() == test.b.WithoutAmounts(), "%s | %s", test.a, test.b)
	}
}

func TestWithoutName(t *testing.T) {
	text := checks.Textf("%s: %s", "svc1", checks.Textf("port %s of svc1 is closed for %d s", "svc1:25", 12))
	assert.Equal(t, "svc1: port svc1:25 of svc1 is closed for 12 s", text.String())
	assert.Equal(t, "…: port …:25 of svc1 is closed for 12 s", text.WithoutName("svc1"))
	assert.Equal(t, "after 1s: … refused",
		checks.Textf("after %s: %v", time.Second, errors.New("svc1 refused")).WithoutName("svc1"))
	assert.Equal(t, "/: full", checks.Textf("%s: full", "/").WithoutName("/"), "a name this short is not replaced")
}

// The name is also replaced inside an error.
func TestWithoutNameInAnError(t *testing.T) {
	message := checks.Textf("%s after %s: %v", "svc1:25", time.Second, errors.New("svc1 refused"))
	assert.Equal(t, "…:25 after 1s: … refused", message.WithoutName("svc1"))
}
