package browser

import (
	"html"
	"math"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// The browser hashes exactly the text between the tags, so the policy must do the same.
func TestPolicyAllowsTheOneStyleAndTheOneScript(t *testing.T) {
	page := fstest.MapFS{
		"html/page.html": {
			Data: []byte(`{{define "title"}}{{.}}{{end}}{{define "body"}}<b title="{{.}}">{{.}}</b>{{end}}`),
		},
		"html/style.css": {Data: []byte("b > i { color: red; } /* one */\n")},
	}

	for _, script := range []string{"", "\nalert('</b>' + 1) // one\n"} {
		if script != "" {
			page["html/script.js"] = &fstest.MapFile{Data: []byte(script)}
		}

		var b strings.Builder
		require.NoError(t, ParsePage(page, nil).Execute(&b, `"><script>`))
		assert.Contains(t, b.String(), `<title>&#34;&gt;&lt;script&gt;</title>`)
		assert.Contains(t, b.String(), `<b title="&#34;&gt;&lt;script&gt;">&#34;&gt;&lt;script&gt;</b>`)

		policy := regexp.MustCompile(`content="(default-src [^"]*)"`).FindStringSubmatch(b.String())
		require.NotNil(t, policy)

		allowed := html.UnescapeString(policy[1])
		assert.Contains(t, allowed, "default-src 'none';")
		assert.NotContains(t, allowed, "unsafe")

		inline := regexp.MustCompile(`(?s)<(style|script)[^>]*>(.*?)</(?:style|script)>`).
			FindAllStringSubmatch(b.String(), -1)
		assert.Len(t, inline, 1+min(len(script), 1))

		for _, element := range inline {
			assert.Contains(t, allowed, element[1]+"-src "+cspHashExpression(element[2]))
		}
	}
}

// Text must be legible in both palettes. WCAG 2.2, section 1.4.3, requires a contrast ratio of 4.5.
func TestContrast(t *testing.T) {
	palettes := regexp.MustCompile(`(?s):root \{(.*?)\}`).
		FindAllStringSubmatch(readOptionalFile(embeddedLayoutFiles, "style.css"), -1)
	require.Len(t, palettes, 2, "light and dark")

	for _, palette := range palettes {
		colour := map[string]string{}
		for _, c := range regexp.MustCompile(`--(\w+): (#\w+)`).FindAllStringSubmatch(palette[1], -1) {
			colour[c[1]] = c[2]
		}

		for paper, inks := range map[string]string{
			"paper": "ink soft good warn bad open c0 c1 c2 c3", "panel": "ink soft good warn bad open",
			"warned": "ink", "failed": "ink", "h0": "ink", "h1": "ink", "h2": "ink", "h3": "ink",
		} {
			for ink := range strings.FieldsSeq(inks) {
				assert.GreaterOrEqual(t, contrast(t, colour[ink], colour[paper]), 4.5, "%s %s on %s %s", ink,
					colour[ink], paper, colour[paper])
			}
		}
	}
}

// contrast returns the contrast ratio of two colours: https://www.w3.org/TR/WCAG22/#dfn-contrast-ratio
func contrast(t *testing.T, a, b string) float64 {
	light, dark := luminance(t, a), luminance(t, b)
	if light < dark {
		light, dark = dark, light
	}
	return (light + 0.05) / (dark + 0.05)
}

func luminance(t *testing.T, colour string) float64 {
	hex := strings.TrimPrefix(colour, "#")
	if len(hex) == 3 {
		hex = string([]byte{hex[0], hex[0], hex[1], hex[1], hex[2], hex[2]})
	}

	sum := 0.0
	for i, weight := range []float64{0.2126, 0.7152, 0.0722} {
		require.Len(t, hex, 6, colour)

		n, err := strconv.ParseUint(hex[2*i:2*i+2], 16, 8)
		require.NoError(t, err)
		c := float64(n) / 255

		if c <= 0.04045 {
			c /= 12.92
		} else {
			c = math.Pow((c+0.055)/1.055, 2.4)
		}

		sum += weight * c
	}

	return sum
}
