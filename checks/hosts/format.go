package hosts

import (
	"fmt"
	"strings"

	"carbonio-check/internal/words/english"
	"carbonio-check/internal/words/multiline"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

// addressPlaceholder appears in a suggested /etc/hosts line in place of an address that the administrator must fill in.
const addressPlaceholder = "ADDRESS"

const (
	// maxListedItems is the number of lines, names or addresses that a finding shows before it counts the rest.
	maxListedItems = 4
	// maxQuotedTextBytes is the length at which a line or a name is cut off in a finding.
	maxQuotedTextBytes = 200
)

// lineLocation returns the path and number of a line, such as "/etc/hosts:2".
func lineLocation(line platform.HostsLine) string { return fmt.Sprintf("%s:%d", hostsPath, line.Line) }

// formatLines returns the text of the first few lines, one below the other, and counts the rest.
func formatLines(lines ...platform.HostsLine) multiline.Text {
	texts := xslices.Map(lines, func(line platform.HostsLine) string { return strings.TrimSpace(line.Raw) })
	return multiline.Join(truncateItems(texts))
}

// formatList returns the first few names or addresses, separated by commas, and counts the rest.
func formatList[T any](items []T) string { return strings.Join(truncateItems(items), ", ") }

// listInSentence is like [formatList], but puts "and" before the last item.
func listInSentence[T any](items []T) string {
	if len(items) > maxListedItems {
		return formatList(items)
	}
	return english.List(xslices.Map(items, func(item T) string { return truncateText(fmt.Sprint(item)) }))
}

// truncateItems returns the texts of at most maxListedItems items, followed by the number of omitted ones.
func truncateItems[T any](items []T) []string {
	var texts []string
	for _, item := range items[:min(len(items), maxListedItems)] {
		texts = append(texts, truncateText(fmt.Sprint(item)))
	}
	if omitted := len(items) - maxListedItems; omitted > 0 {
		texts = append(texts, english.AndMore(omitted))
	}
	return texts
}

// truncateText returns s cut to maxQuotedTextBytes, with an ellipsis if anything was cut.
func truncateText(s string) string {
	if len(s) > maxQuotedTextBytes {
		return strings.ToValidUTF8(s[:maxQuotedTextBytes], "") + "…"
	}
	return s
}
