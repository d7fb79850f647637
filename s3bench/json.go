package s3bench

import (
	"bytes"
	"encoding/json"
	"io"

	"carbonio-check/platform"
	"carbonio-check/report/terminal"
)

// WriteJSON writes a result in the format of docs/s3bench.schema.json or, for a [MultiNodeResult],
// of docs/s3bench-together.schema.json.
func WriteJSON[R Result | MultiNodeResult](w io.Writer, result R) error {
	encoder := json.NewEncoder(w)
	encoder.SetEscapeHTML(false)
	encoder.SetIndent("", "  ")
	return encoder.Encode(result)
}

// ParseResult decodes a [Result] that was written by [WriteJSON].
func ParseResult(encoded []byte) (Result, error) {
	var result Result
	if err := json.NewDecoder(bytes.NewReader(encoded)).Decode(&result); err != nil {
		return result, err
	}
	if _, err := platform.ParseSchemaVersion(result.Schema, ResultSchema); err != nil {
		return result, err
	}

	result.sanitizeTexts()
	return result, nil
}

// sanitizeTexts makes every text in the result safe to print on a terminal, because the file may be untrusted.
func (r *Result) sanitizeTexts() {
	sanitize := func(texts ...*string) {
		for _, text := range texts {
			*text = terminal.SanitizeLine(*text)
		}
	}
	sanitizeList := func(texts []string) {
		for i := range texts {
			sanitize(&texts[i])
		}
	}

	sanitize(&r.Tool, &r.Node, &r.ID, &r.Endpoint, &r.Bucket, &r.Payload)
	sanitize(&r.Config.Workload, &r.Stopped, &r.Verdict, &r.Remove)
	sanitizeList(r.Warnings)
	sanitizeList(r.Notes)
	sanitizeList(r.Left)

	for i := range r.Steps {
		step := &r.Steps[i]
		sanitize(&step.Op, &step.Unit, &step.Ended)
		sanitizeList(step.Samples)
	}

	for i := range r.Verdicts {
		verdict := &r.Verdicts[i]
		sanitize(&verdict.Name, &verdict.Verdict, &verdict.Seen, &verdict.Want, &verdict.Message)
	}
}
