package programs

import (
	"strings"

	"carbonio-check/internal/x/lazyregexp"
)

// A GeneratedFile is a file that configd writes from a template, so that an edit of the file itself does not last.
type GeneratedFile struct{ Path, Template string }

// generatedInPlace returns a file whose template lies beside it.
func generatedInPlace(path string) GeneratedFile { return GeneratedFile{path, path + ".in"} }

// NginxIncludesDir holds all of nginx's generated files but the main one.
const NginxIncludesDir = "/opt/zextras/conf/nginx/includes"

// nginxTemplate returns the template of one of nginx's files (ProxyConfGen.java in carbonio-proxy).
func nginxTemplate(name string) string {
	return "/opt/zextras/conf/nginx/templates/" + name + ".template"
}

var nginxIncludePattern = lazyregexp.New(NginxIncludesDir + `/(nginx\.conf(?:\.\w+)+)`)

// FindGeneratedFile returns one of the program's generated files that a text names, and whether there is one.
func (p *Program) FindGeneratedFile(text string) (GeneratedFile, bool) {
	if match := nginxIncludePattern.FindStringSubmatch(text); p == Nginx && match != nil {
		return GeneratedFile{match[0], nginxTemplate(match[1])}, true
	}

	for _, file := range p.Generated {
		if strings.Contains(text, file.Path) {
			return file, true
		}
	}
	return GeneratedFile{}, false
}
