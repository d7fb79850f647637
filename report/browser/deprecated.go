// This file keeps the names of release 0.3.0 working. Nothing in the project uses them.

package browser

import (
	"html/template"
	"io/fs"
)

// Deprecated: Use [ParsePage].
func Parse(page fs.FS, funcs template.FuncMap) *template.Template { return ParsePage(page, funcs) }
