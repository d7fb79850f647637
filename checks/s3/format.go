package s3

import (
	"cmp"
	"slices"
	"strconv"

	"carbonio-check/internal/words/english"
)

// activityByStep names what each step tests. The steps' own names are stored in observations, and read badly in a sentence.
var activityByStep = map[string]string{
	stepList:            "listings",
	stepPut:             "uploads",
	stepGet:             "downloads",
	stepHead:            "HEAD requests",
	stepGetRanges:       "partial downloads",
	stepListAfterPut:    "listings",
	stepCreateUpload:    "multipart uploads",
	stepUploadPart:      "multipart uploads",
	stepAbortUpload:     "upload cancellations",
	stepCompleteUpload:  "multipart uploads",
	stepHeaderChecksum:  "header checksums",
	stepTrailerChecksum: "trailing checksums",
	stepDeleteMany:      "bulk deletions",
	stepDelete:          "deletions",
	stepHeadAfterDelete: "reads after a deletion",
	stepListAfterDelete: "reads after a deletion",
}

// describeSteps returns what the steps test, such as "uploads and downloads".
func describeSteps(steps []string) string {
	const maxNamed = 3

	var activities []string
	for _, step := range steps {
		if activity := cmp.Or(activityByStep[step], step); !slices.Contains(activities, activity) {
			activities = append(activities, activity)
		}
	}

	if others := len(activities) - maxNamed; others > 1 {
		activities = append(activities[:maxNamed], english.Count(others, "other operation"))
	}
	return english.List(activities)
}

// formatStatus returns the S3 error code and the HTTP status of a failed step, such as "SlowDown, HTTP 503".
func (s stepOutcome) formatStatus() string {
	status := "HTTP " + strconv.Itoa(s.Status)
	if s.Code == "" {
		return status
	}
	return s.Code + ", " + status
}
