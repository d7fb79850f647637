package s3

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"carbonio-check/internal/words/english"
	"carbonio-check/internal/words/errortext"
	"carbonio-check/internal/x/lazyregexp"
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

var (
	// requestErrorPattern splits the text of a store.Error into the operation and its outcome.
	requestErrorPattern = lazyregexp.New(`^((?:list|put|get|head|delete|upload|create|abort|complete)[a-z ]*): (.+)$`)
	// responsePattern splits an outcome into the server's message, the S3 error code and the HTTP status.
	responsePattern = lazyregexp.New(`^(?:(.*?)\.? \()?(?:(\w+), )?(HTTP \d+)\)?$`)
)

// withoutOperation returns a stored error without the name of its operation, and any other text unchanged.
func withoutOperation(text string) string {
	if match := requestErrorPattern.FindStringSubmatch(text); match != nil {
		return match[2]
	}
	return text
}

// wordError returns a stored error as a clause, such as "a PUT request returned HTTP 403 (AccessDenied)".
func wordError(text string) string {
	match := requestErrorPattern.FindStringSubmatch(text)
	if match == nil {
		return errortext.Clause(text)
	}
	operation, outcome := match[1], match[2]

	request := "a " + strings.ToUpper(operation) + " request"
	if strings.Contains(operation, " ") {
		request = "the request " + errortext.Quote(operation)
	}

	response := responsePattern.FindStringSubmatch(outcome)
	if response == nil {
		return request + " failed (" + errortext.Detail(outcome) + ")"
	}
	message, code, status := response[1], response[2], response[3]

	clause := request + " returned " + status
	switch {
	case code == "" && message == "":
		return clause
	case code == "":
		return clause + " (" + errortext.Detail(message) + ")"
	case message == "", strings.EqualFold(strings.ReplaceAll(message, " ", ""), code):
		return clause + " (" + code + ")"
	}
	return clause + " (" + code + ", " + errortext.Quote(message) + ")"
}

// formatStatus returns the S3 error code and the HTTP status of a failed step, such as "SlowDown, HTTP 503".
func (s stepOutcome) formatStatus() string {
	status := "HTTP " + strconv.Itoa(s.Status)
	if s.Code == "" {
		return status
	}
	return s.Code + ", " + status
}
