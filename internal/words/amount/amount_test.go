package amount

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"carbonio-check/checks"
)

func TestWording(t *testing.T) {
	tests := []struct {
		amount fmt.Stringer
		want   string
	}{
		{Age(0), "0 seconds"},
		{Age(59 * time.Second), "59 seconds"},
		{Age(119 * time.Second), "1 minute"},
		{Age(119 * time.Minute), "119 minutes"},
		{Age(48*time.Hour - 1), "47 hours"},
		{Age(60 * time.Hour), "2 days"},

		{Period(1500 * time.Millisecond), "1.5s"},
		{Period(90 * time.Second), "90 seconds"},
		{Period(150 * time.Minute), "150 minutes"},
		{Period(day), "24 hours"},
		{Period(60 * time.Hour), "60 hours"},
		{Period(7 * day), "7 days"},

		{AgeAbove(60*time.Hour, 26*time.Hour), "2 days"},
		{AgeAbove(60*time.Hour, 50*time.Hour), "60 hours"},
		{AgeAbove(26*time.Hour+time.Second, 26*time.Hour), "27 hours"},

		{Size(0), "0 bytes"},
		{Size(1234), "1.23 kB"},
		{Size(12.44e9), "12.4 GB"},
		{Size(-107.4e9), "-107 GB"},
		{Size(999.7e6), "1 GB"},
		{Size(2e15), "2000 TB"},

		{BinarySize(1023), "1023 bytes"},
		{BinarySize(64 << 10), "64 KiB"},
		{BinarySize(3 << 29), "1.5 GiB"},
	}
	for _, test := range tests {
		assert.Equal(t, test.want, test.amount.String())
		assert.Equal(t, "#", checks.Textf("%s", test.amount).WithoutAmounts(), "%s does not count as an amount", test.want)
	}
}
