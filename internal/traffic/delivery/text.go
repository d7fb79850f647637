package delivery

// This file makes a reason fit for an observation.

import "strings"

// maxReasonBytes is the length at which [NormalizeReason] cuts a reason.
const maxReasonBytes = 300

// SuspendedPrefix is what Postfix puts before a reason when it reuses an earlier failure instead of trying again.
const SuspendedPrefix = "delivery temporarily suspended: "

// RemoveAddresses returns the text with an ellipsis in place of each email address.
// It runs for every queued message, for which a regular expression is too slow.
func RemoveAddresses(text string) string {
	const delimiters = " \t\r\n\f<>()"

	var result strings.Builder
	for {
		before, after, found := strings.Cut(text, "@")
		if !found {
			return result.String() + text
		}

		start := strings.LastIndexAny(before, delimiters) + 1
		if quoted, isQuoted := strings.CutSuffix(before, `"`); isQuoted && strings.Contains(quoted, `"`) {
			start = min(start, strings.LastIndexByte(quoted, '"'))
		}
		end := strings.IndexAny(after, delimiters)
		if end < 0 {
			end = len(after)
		}

		result.WriteString(before[:start] + "…")
		text = after[end:]
	}
}

// NormalizeReason returns a reason without email addresses and SuspendedPrefix, which differ between messages.
func NormalizeReason(reason string) string {
	reason = RemoveAddresses(strings.TrimPrefix(reason, SuspendedPrefix))
	if len(reason) > maxReasonBytes {
		reason = reason[:maxReasonBytes] + "…"
	}
	return strings.ToValidUTF8(reason, "")
}

// DomainOf returns the domain of an email address, in lower case.
func DomainOf(address string) string {
	return strings.ToLower(address[strings.LastIndexByte(address, '@')+1:])
}
