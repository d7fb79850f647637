// Package browser provides the parts that all HTML reports share: the page layout, the base style, and a Content
// Security Policy that forbids loading anything from elsewhere.
package browser

import (
	"crypto/sha256"
	"embed"
	"encoding/base64"
	"html/template"
	"io/fs"
)

//go:embed layout.html style.css
var embeddedLayoutFiles embed.FS

// ParsePage returns the template for one kind of page, built from the directory "html" in pageFiles.
// It panics if a template is invalid. The directory holds:
//
//   - *.html, which must define the templates "title" and "body" for the layout;
//   - style.css, which is appended to the base style;
//   - optionally script.js, which runs once the page has loaded. The page must be complete without it, because
//     servers that archive reports often block scripts.
func ParsePage(pageFiles fs.FS, funcs template.FuncMap) *template.Template {
	style := "\n" + readOptionalFile(embeddedLayoutFiles, "style.css") + readOptionalFile(pageFiles, "html/style.css")
	script := readOptionalFile(pageFiles, "html/script.js")

	policy := "default-src 'none'; base-uri 'none'; form-action 'none'; style-src " + cspHashExpression(style)
	if script != "" {
		policy += "; script-src " + cspHashExpression(script)
	}

	page := template.New("layout.html").Funcs(funcs).Funcs(template.FuncMap{
		"style":  func() template.CSS { return template.CSS(style) },
		"script": func() template.JS { return template.JS(script) },
		"policy": func() string { return policy },
	})
	page = template.Must(page.ParseFS(embeddedLayoutFiles, "layout.html"))
	return template.Must(page.ParseFS(pageFiles, "html/*.html"))
}

// readOptionalFile returns the content of a file, or "" if it does not exist.
func readOptionalFile(files fs.FS, name string) string {
	content, _ := fs.ReadFile(files, name)
	return string(content)
}

// cspHashExpression returns the policy expression that allows exactly this inline style or script.
// See https://www.w3.org/TR/CSP3/#grammardef-hash-source.
func cspHashExpression(content string) string {
	digest := sha256.Sum256([]byte(content))
	return "'sha256-" + base64.StdEncoding.EncodeToString(digest[:]) + "'"
}
