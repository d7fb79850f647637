// This file interprets unquoted values according to YAML 1.1, the version that Ansible reads: https://yaml.org/type/

package platform

import (
	"math/big"
	"strconv"
	"strings"

	"carbonio-check/internal/x/lazyregexp"
)

var (
	yamlIntPattern    = lazyregexp.New(`^[-+]?(?:0b[01_]+|0x[0-9A-Fa-f_]+|0[0-7_]*|[1-9][0-9_]*)$`)
	yamlBase60Pattern = lazyregexp.New(`^([-+]?)([1-9][0-9_]*(?::[0-5]?[0-9])+)$`)
	yamlFloatPattern  = lazyregexp.New(
		`^[-+]?(?:[0-9][0-9_]*\.[0-9_]*(?:[eE][-+][0-9]+)?|\.[0-9][0-9_]*(?:[eE][-+][0-9]+)?)$`,
	)
)

// formatYAMLScalar returns a scalar as Python would print it after PyYAML has loaded it.
func formatYAMLScalar(node *YAMLNode) string {
	if !isUnquotedYAMLStyle(node) || hasExplicitYAMLTag(node) {
		return node.Value
	}
	return unquotedScalarAsPythonText(node.Value)
}

// isYAMLString reports whether PyYAML loads the node as a string.
func isYAMLString(node *YAMLNode) bool {
	if !IsYAMLScalar(node) {
		return false
	}
	if !isUnquotedYAMLStyle(node) || hasExplicitYAMLTag(node) {
		return true
	}

	value := unquotedScalarAsPythonText(node.Value)
	isNumber := yamlIntPattern.MatchString(value) || yamlFloatPattern.MatchString(value)
	return value == node.Value && !isNumber && !isPythonBool(value)
}

func isPythonBool(value string) bool { return value == "True" || value == "False" }

func isYAMLNull(node *YAMLNode) bool {
	return IsYAMLScalar(node) && isUnquotedYAMLStyle(node) && !hasExplicitYAMLTag(node) && isYAMLNullSpelling(node.Value)
}

func isYAMLNullSpelling(scalar string) bool {
	switch scalar {
	case "", "~", "null", "Null", "NULL":
		return true
	}
	return false
}

// unquotedScalarAsPythonText returns an unquoted YAML scalar as Python would print it, such as "True" for yes and "8"
// for 010.
func unquotedScalarAsPythonText(scalar string) string {
	switch strings.ToLower(scalar) {
	case "yes", "true", "on":
		if hasYAMLBoolCase(scalar) {
			return "True"
		}
	case "no", "false", "off":
		if hasYAMLBoolCase(scalar) {
			return "False"
		}
	}

	withoutUnderscores := strings.ReplaceAll(scalar, "_", "")
	switch {
	case isYAMLNullSpelling(scalar):
		return pythonNone
	case yamlIntPattern.MatchString(scalar):
		if number, ok := new(big.Int).SetString(toGoIntLiteral(withoutUnderscores), 0); ok {
			return number.String()
		}
	case yamlBase60Pattern.MatchString(scalar):
		return base60ToDecimal(withoutUnderscores)
	case yamlFloatPattern.MatchString(scalar):
		if number, err := strconv.ParseFloat(withoutUnderscores, 64); err == nil {
			return formatPythonFloat(number)
		}
	}
	return scalar
}

// hasYAMLBoolCase reports whether word is capitalised as YAML 1.1 requires for a boolean: yes, Yes or YES.
func hasYAMLBoolCase(word string) bool {
	return word == strings.ToLower(word) || word == strings.ToUpper(word) || word[1:] == strings.ToLower(word[1:])
}

// toGoIntLiteral returns a YAML integer in Go's syntax, in which the leading 0 of an octal number becomes 0o.
func toGoIntLiteral(integer string) string {
	digits := strings.TrimLeft(integer, "+-")
	if isOctal := len(digits) > 1 && digits[0] == '0' && digits[1] >= '0' && digits[1] <= '7'; isOctal {
		return strings.Replace(integer, "0", "0o", 1)
	}
	return strings.TrimPrefix(integer, "+")
}

// base60ToDecimal returns the decimal form of a YAML base-60 number, such as "90" for "1:30".
// The number must match yamlBase60Pattern and contain no underscores.
func base60ToDecimal(number string) string {
	total := new(big.Int)
	for part := range strings.SplitSeq(strings.TrimLeft(number, "+-"), ":") {
		digit, _ := new(big.Int).SetString(part, 10)
		total.Mul(total, big.NewInt(60)).Add(total, digit)
	}

	if strings.HasPrefix(number, "-") {
		total.Neg(total)
	}
	return total.String()
}
