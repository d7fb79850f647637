package amount_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"carbonio-check/checks"
	"carbonio-check/internal/words/amount"
)

const day = 24 * time.Hour

func TestWording(t *testing.T) {
	tests := []struct {
		amount fmt.Stringer
		want   string
	}{
		{amount.Age(0), "0 seconds"},
		{amount.Age(59 * time.Second), "59 seconds"},
		{amount.Age(119 * time.Second), "1 minute"},
		{amount.Age(119 * time.Minute), "119 minutes"},
		{amount.Age(48*time.Hour - 1), "47 hours"},
		{amount.Age(60 * time.Hour), "2 days"},

		{amount.Period(1500 * time.Millisecond), "1.5s"},
		{amount.Period(90 * time.Second), "90 seconds"},
		{amount.Period(150 * time.Minute), "150 minutes"},
		{amount.Period(day), "24 hours"},
		{amount.Period(60 * time.Hour), "60 hours"},
		{amount.Period(7 * day), "7 days"},

		{amount.AgeAbove(60*time.Hour, 26*time.Hour), "2 days"},
		{amount.AgeAbove(60*time.Hour, 50*time.Hour), "60 hours"},
		{amount.AgeAbove(26*time.Hour+time.Second, 26*time.Hour), "27 hours"},

		{amount.Size(0), "0 bytes"},
		{amount.Size(1234), "1.23 kB"},
		{amount.Size(12.44e9), "12.4 GB"},
		{amount.Size(-107.4e9), "-107 GB"},
		{amount.Size(999.7e6), "1 GB"},
		{amount.Size(2e15), "2000 TB"},

		{amount.BinarySize(1023), "1023 bytes"},
		{amount.BinarySize(64 << 10), "64 KiB"},
		{amount.BinarySize(3 << 29), "1.5 GiB"},
	}
	for _, test := range tests {
		assert.Equal(t, test.want, test.amount.String())
		assert.Equal(t, "#", checks.Textf("%s", test.amount).WithoutAmounts(), "%s does not count as an amount", test.want)
	}
}
