package certificate

import (
	"fmt"
	"path"
	"slices"
	"strings"
	"time"

	"carbonio-check/internal/judge/summary"
	"carbonio-check/internal/words/amount"
)

// An expiry is the end of the validity of the certificate in one file or on one port.
type expiry struct {
	target    string
	date      time.Time
	remaining time.Duration
	// isOfChain is set if the date is that of a CA in the certificate's chain.
	isOfChain bool
}

// summarize returns a line such as "nginx.crt expires first, in 89 days (2027-04-01)".
func summarize(subject summary.Subject) string {
	all := summary.Read[expiry](subject, expiryCheck)
	if len(all.Values()) == 0 {
		return ""
	}

	// The date alone decides, because a certificate with a long life gets its warning earlier than one with a short life.
	first := slices.MinFunc(all.Values(), func(a, b expiry) int { return a.date.Compare(b.date) })

	// Carbonio's CA has a file of its own, which is a better name than the chain of a certificate that it has signed.
	isOwnDate := func(other expiry) bool { return !other.isOfChain && other.date.Equal(first.date) }
	if i := slices.IndexFunc(all.Values(), isOwnDate); i >= 0 {
		first = all.Values()[i]
	}

	name := all.
		Only(func(other expiry) bool { return other.target == first.target && other.date.Equal(first.date) }).
		Common(func(copied expiry) string { return path.Base(copied.target) })
	if !strings.Contains(first.target, "/") {
		name = first.target // A port's name has its node.
	}
	if first.isOfChain {
		name = "the chain of " + name
	}

	if first.remaining < 0 {
		return fmt.Sprintf("%s expired on %s", name, formatDate(first.date))
	}
	return fmt.Sprintf("%s expires first, in %s (%s)", name, amount.Age(first.remaining), formatDate(first.date))
}
