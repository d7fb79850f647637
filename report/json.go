package report

import (
	"encoding/json"
	"io"
)

// WriteJSON writes the report in the format that docs/report.schema.json describes.
func WriteJSON(w io.Writer, report Report) error {
	encoder := json.NewEncoder(w)
	encoder.SetEscapeHTML(false) // People read this output, and <, > and & are harmless in JSON.
	encoder.SetIndent("", "  ")
	return encoder.Encode(report)
}
