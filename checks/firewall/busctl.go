package firewall

import (
	"context"
	"fmt"
	"strconv"
	"strings"

	"carbonio-check/checks"
)

// A busValue is a value that a D-Bus method returned.
type busValue struct {
	// text is the value of a string, a number or a Boolean.
	text string
	// items are the elements of an array or the fields of a structure. A dictionary is an array of pairs.
	items []busValue
}

// item returns the element or field with the given index, or the zero value.
func (v busValue) item(index int) busValue {
	if index >= len(v.items) {
		return busValue{}
	}
	return v.items[index]
}

// get returns the value that a dictionary has for the key, or the zero value.
func (v busValue) get(key string) busValue {
	for _, pair := range v.items {
		if pair.item(0).text == key {
			return pair.item(1)
		}
	}
	return busValue{}
}

// texts returns the elements of an array of strings.
func (v busValue) texts() []string {
	var texts []string
	for _, item := range v.items {
		texts = append(texts, item.text)
	}
	return texts
}

// callBus calls a method on the system bus with string arguments, and returns its result. It never starts the service.
// It reads busctl's plain output, because the busctl of RHEL 8 (systemd 239) predates the option --json.
func callBus(ctx context.Context, host checks.Host, service, object, method string, args ...string) (busValue, error) {
	dot := strings.LastIndex(method, ".")
	command := []string{"--auto-start=no", "call", "--", service, object, method[:dot], method[dot+1:]}
	if len(args) > 0 {
		command = append(append(command, strings.Repeat("s", len(args))), args...)
	}

	output, err := host.Run(ctx, "busctl", command...)
	if err != nil {
		return busValue{}, err
	}

	value, ok := parseBusReply(output)
	if !ok {
		return busValue{}, fmt.Errorf("unexpected reply to %s: %s", method, checks.TruncateErrorDetail(output))
	}
	return value, nil
}

// parseBusReply parses one value in the format that busctl(1) describes under "Parameter formatting": the signature,
// and then the values, with the number of elements before each array and a signature before each variant.
func parseBusReply(output string) (busValue, bool) {
	parser := busParser{words: splitWords(output)}
	value := parser.parseValue("v", 0)
	return value, !parser.hasFailed && len(parser.words) == 0
}

// maxBusDepth is the deepest nesting of values that D-Bus allows.
const maxBusDepth = 64

type busParser struct {
	words     []string
	hasFailed bool
}

func (p *busParser) nextWord() string {
	if len(p.words) == 0 {
		p.hasFailed = true
		return ""
	}
	word := p.words[0]
	p.words = p.words[1:]
	return word
}

// parseValue consumes the words of one value. The signature must be a single complete type.
func (p *busParser) parseValue(signature string, depth int) busValue {
	if signature == "" || firstType(signature) != signature || depth > maxBusDepth {
		p.hasFailed = true
		return busValue{}
	}

	var value busValue
	switch signature[0] {
	case 'v':
		return p.parseValue(p.nextWord(), depth+1)

	case 'a':
		count, err := strconv.Atoi(p.nextWord())
		p.hasFailed = p.hasFailed || err != nil
		for i := 0; i < count && !p.hasFailed; i++ {
			value.items = append(value.items, p.parseValue(signature[1:], depth+1))
		}

	case '(', '{':
		fields := signature[1 : len(signature)-1]
		p.hasFailed = p.hasFailed || fields == ""
		for fields != "" && !p.hasFailed {
			field := firstType(fields)
			value.items = append(value.items, p.parseValue(field, depth+1))
			fields = fields[len(field):]
		}

	default:
		value.text = p.nextWord()
		// busctl escapes as C does, which differs from Go in the apostrophe.
		if text, err := strconv.Unquote(strings.ReplaceAll(value.text, `\'`, "'")); err == nil {
			value.text = text
		}
	}
	return value
}

// firstType returns the first complete type of a signature, such as "a(ss)" of "a(ss)b", or "" if there is none.
func firstType(signature string) string {
	depth := 0
	for i := range len(signature) {
		switch signature[i] {
		case 'a':
			continue
		case '(', '{':
			depth++
		case ')', '}':
			depth--
		}
		if depth == 0 {
			return signature[:i+1]
		}
	}
	return ""
}
