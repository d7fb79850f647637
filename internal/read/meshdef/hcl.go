package meshdef

import (
	"strconv"
	"strings"

	"carbonio-check/internal/x/lazyregexp"
)

// maxDepth limits the nesting of blocks and lists. The parser ignores the rest of a file that exceeds it.
const maxDepth = 32

// A block maps each key of an HCL block to its values. A list counts as several values of its key, so that
// "checks = [{}, {}]" is the same as "checks {} checks {}".
type block map[string][]value

// A value is a block, or else the text of a string, a number or a boolean.
type value struct {
	block block
	text  string
}

// text returns the last value of a key, or "" if the key is missing.
func (b block) text(key string) string {
	if values := b[key]; len(values) > 0 {
		return values[len(values)-1].text
	}
	return ""
}

// blocks returns the blocks that the keys hold.
func (b block) blocks(keys ...string) []block {
	var blocks []block
	for _, key := range keys {
		for _, value := range b[key] {
			if value.block != nil {
				blocks = append(blocks, value.block)
			}
		}
	}
	return blocks
}

// tokenPattern matches a string, a comment, the first line of a here-document, a name, a bracket or "=".
var tokenPattern = lazyregexp.New(`"(?:[^"\\\n]|\\.)*"|#[^\n]*|//[^\n]*|(?s:/\*.*?(?:\*/|$))|<<-?\w+\r?\n|[\w.-]+|[{}\[\]=]`)

// A parser reads the part of HCL 1 that service definitions use. It skips what it does not understand.
type parser struct{ rest string }

func parseHCL(content string) block {
	return (&parser{rest: content}).parseBlock(0)
}

// FindUnmatchedBracket returns the offset of a bracket without a partner in an HCL file, or -1. That is the syntax error
// which a truncated file has, and the only one that can be found without knowing all of HCL.
func FindUnmatchedBracket(content string) int {
	var opened []int

	p := parser{rest: content}
	for token := p.nextToken(); token != ""; token = p.nextToken() {
		offset := len(content) - len(p.rest) - 1
		switch token {
		case "{", "[":
			opened = append(opened, offset)
		case "}", "]":
			last := len(opened) - 1
			if last < 0 || (content[opened[last]] == '{') != (token == "}") {
				return offset
			}
			opened = opened[:last]
		}
	}

	if len(opened) > 0 {
		return opened[len(opened)-1]
	}
	return -1
}

// parseBlock reads up to the end of the current block.
func (p *parser) parseBlock(depth int) block {
	result := block{}

	var key string
	for token := p.nextToken(); token != "" && token != "}"; token = p.nextToken() {
		switch token {
		case "=":
			result[key] = append(result[key], p.parseValues(p.nextToken(), depth+1)...)
		case "{":
			result[key] = append(result[key], p.parseValues(token, depth+1)...)
		default:
			key = unquote(token)
		}
	}
	return result
}

// parseValues reads the value or the list that starts with the given token.
func (p *parser) parseValues(first string, depth int) []value {
	switch {
	case depth > maxDepth:
		p.rest = ""
		return nil
	case first == "{":
		return []value{{block: p.parseBlock(depth)}}
	case first != "[":
		return []value{{text: unquote(first)}}
	}

	var values []value
	for token := p.nextToken(); token != "" && token != "]"; token = p.nextToken() {
		values = append(values, p.parseValues(token, depth+1)...)
	}
	return values
}

// nextToken returns the next token that is not a comment, or "" at the end. It turns a here-document into a string.
func (p *parser) nextToken() string {
	for {
		match := tokenPattern.FindStringIndex(p.rest)
		if match == nil {
			p.rest = ""
			return ""
		}
		token := p.rest[match[0]:match[1]]
		p.rest = p.rest[match[1]:]

		switch token[0] {
		case '#', '/':
			continue
		case '<':
			return strconv.Quote(p.readHereDocument(token))
		}
		return token
	}
}

// readHereDocument returns the lines up to the end marker that the opening line names. After "<<-", the lines lose the
// indentation of the end marker.
func (p *parser) readHereDocument(opening string) string {
	marker := strings.Trim(opening, "<-\r\n")

	var lines []string
	var indentation string
	for line := range strings.Lines(p.rest) {
		p.rest = p.rest[len(line):]
		if strings.TrimSpace(line) == marker {
			indentation, _, _ = strings.Cut(line, marker)
			break
		}
		lines = append(lines, line)
	}

	if strings.HasPrefix(opening, "<<-") {
		for i, line := range lines {
			lines[i] = strings.TrimPrefix(line, indentation)
		}
	}
	return strings.Join(lines, "")
}

// unquote returns the text of a string, or any other token as it is.
func unquote(token string) string {
	if text, err := strconv.Unquote(token); err == nil {
		return text
	}
	return strings.Trim(token, `"`)
}
