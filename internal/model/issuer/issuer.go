// Package issuer recognizes kinds of certificate authorities by their names.
package issuer

import "carbonio-check/internal/x/lazyregexp"

// stagingPattern matches the word in an issuer such as "CN=(STAGING) Ersatz Edamame E1,O=(STAGING) Let's Encrypt". It does
// not match a host or a department of that name, after which a private CA may be named.
var stagingPattern = lazyregexp.New(`(?i)(?:[ (]|\b(?:CN|O)=)staging(?:[ ),]|$)`)

// IsStaging reports whether a distinguished name is that of a CA's test environment, which no client trusts.
func IsStaging(name string) bool { return stagingPattern.MatchString(name) }
