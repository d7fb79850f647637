// This file recognises the objects of carbonio-check 0.1.0, which wrote no manifest.

package store

import (
	"cmp"
	"maps"
	"strconv"
	"strings"

	"carbonio-check/internal/x/lazyregexp"
)

// legacyKeyPattern matches the keys that carbonio-check 0.1.0 wrote.
// The first group is the run ID. The second is the object's size, which only benchmark objects have in their key.
var legacyKeyPattern = lazyregexp.New(
	`^` + RootPrefix + `([0-9a-f]{16})/(?:([1-9][0-9]*)/[1-9][0-9]*|parts/[1-9][0-9]*|probe|upload)$`,
)

// These are the values of Leftover.Foreign for objects that appear to come from carbonio-check 0.1.0.
const (
	keepReasonNeedsRunID = "it looks like an object from carbonio-check 0.1.0, and is removed only with --run"
	keepReasonUnprovable = "it may be from carbonio-check 0.1.0, but its key does not prove that"
)

// findLegacyRuns returns the IDs of the runs of carbonio-check 0.1.0, each with the reason for keeping its objects.
// A run is excluded if any of its keys has a different format, or any object's size contradicts its key.
func findLegacyRuns(leftovers []Leftover) map[string]string {
	keepReasons := map[string]string{}
	excluded := map[string]bool{}

	for _, leftover := range leftovers {
		runID, _, _ := strings.Cut(strings.TrimPrefix(leftover.Key, RootPrefix), "/")
		match := legacyKeyPattern.FindStringSubmatch(leftover.Key)
		if match == nil {
			excluded[runID] = true
			continue
		}

		sizeInKey := match[2]
		switch {
		case sizeInKey == "":
			keepReasons[runID] = keepReasonUnprovable
		case !leftover.Marker && sizeInKey != strconv.FormatInt(leftover.Size, 10):
			excluded[runID] = true
		default:
			keepReasons[runID] = cmp.Or(keepReasons[runID], keepReasonNeedsRunID)
		}
	}

	maps.DeleteFunc(keepReasons, func(runID, _ string) bool { return excluded[runID] })
	return keepReasons
}
