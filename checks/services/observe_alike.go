package services

import (
	"context"
	"crypto/sha256"
	"encoding/base64"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/x/lazyregexp"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

const maxDisplayedValueBytes = 100

// configDigests maps the name of each setting to a hash of its value.
// The judge needs to know only whether two nodes differ, so most values never leave the node.
type configDigests map[string]settingDigest

// settingDigest identifies the value of a setting without revealing it.
type settingDigest struct {
	Digest string `json:"digest"`
	// Neutral is the hash of the value after the node's own name and addresses were replaced by a placeholder.
	// It is empty if the value contains neither.
	Neutral string `json:"neutral,omitempty"`
	// Value is the setting's value in clear text. It is recorded only if it is short and cannot be a secret.
	Value string `json:"value,omitempty"`
}

// observeConfiguration returns hashes of the local configuration settings of one component, such as the MTA.
func observeConfiguration(
	ctx context.Context, host checks.Host, target checks.Target[platform.Component],
) (configDigests, error) {
	i := slices.IndexFunc(redundantComponents, func(role redundantComponent) bool { return role.component == target.Ask })
	if i < 0 {
		return nil, fmt.Errorf("the configuration of %s cannot be compared", target.Ask)
	}

	selfPattern, err := compileNodeIdentityPattern(host, target.Node)
	if err != nil {
		return nil, err
	}
	settings, err := redundantComponents[i].readSettings(ctx, host)
	if err != nil {
		return nil, err
	}
	return settings.digest(selfPattern), nil
}

// compileNodeIdentityPattern returns a pattern that matches the local node's name and its non-loopback addresses.
func compileNodeIdentityPattern(host checks.Host, nodeName string) (*regexp.Regexp, error) {
	interfaces, err := host.Machine.Interfaces()

	alternatives := []string{regexp.QuoteMeta(nodeName)}
	for _, link := range interfaces {
		for _, prefix := range link.Addresses {
			if !prefix.Addr().IsLoopback() {
				alternatives = append(alternatives, regexp.QuoteMeta(prefix.Addr().WithZone("").String()))
			}
		}
	}
	return regexp.MustCompile(`(?i)\b(?:` + strings.Join(alternatives, "|") + `)\b`), err
}

// settingValueCounts maps the name of each setting to its values, and each value to the number of times that it occurs.
// It ignores order, because LDAP returns the servers in any order and nginx's files follow that order.
type settingValueCounts map[string]map[string]int

var (
	// credentialPattern matches a setting that may hold a credential.
	credentialPattern = lazyregexp.New(
		`(?i)pass(w|phrase)|pwd|_pw\b|secret|token|credential|authoriz|cookie|api.?key|://[^/\s]*@`)
	// fileReferencePattern matches a setting that only names a file or a lookup table.
	fileReferencePattern = lazyregexp.New(`_(file|maps) ([a-z]+:)*/(opt|etc|usr|var)/[\w./-]*$`)
	// nonSecretWordPattern matches words that are safe to display because they do not look like a credential: numbers
	// with a unit, addresses, paths, host names, and words without digits or capitals.
	nonSecretWordPattern = lazyregexp.New(
		`^(\d+[a-zA-Z%]{0,2}|\[?[0-9a-f]*[.:][0-9a-f.:]*\]?(/\d+)?|([a-z]+:)*/(opt|etc|usr|var)/[\w./*-]*|[a-z][a-z0-9-]*(\.[a-z0-9-]+)+(:\d+)?|\$?[a-z][a-z_-]*)$`)
)

// add records count occurrences of a setting's values.
// It omits a setting that may hold a credential, because a weak password can be guessed from its hash.
func (s settingValueCounts) add(name string, count int, values ...string) {
	for _, value := range values {
		line := name + " " + value
		if credentialPattern.MatchString(line) && !fileReferencePattern.MatchString(line) {
			return
		}
	}

	if s[name] == nil {
		s[name] = map[string]int{}
	}
	for _, value := range values {
		s[name][value] += count
	}
}

// digest returns the digests of all settings. selfPattern matches the local node's name and addresses.
func (s settingValueCounts) digest(selfPattern *regexp.Regexp) configDigests {
	digests := configDigests{}
	for name, values := range s {
		neutralValues := map[string]int{}
		for value, count := range values {
			neutralValues[selfPattern.ReplaceAllLiteralString(value, "(this node)")] += count
		}

		setting := settingDigest{Digest: hashSettingValues(values), Value: displayableValue(values)}
		if neutral := hashSettingValues(neutralValues); neutral != setting.Digest {
			setting.Neutral = neutral
		}
		digests[name] = setting
	}
	return digests
}

// hashSettingValues returns a short hash of the values and their counts.
func hashSettingValues(values map[string]int) string {
	hash := sha256.New()
	for _, value := range slices.Sorted(maps.Keys(values)) {
		fmt.Fprintf(hash, "%d %q\n", values[value], value)
	}
	return base64.RawURLEncoding.EncodeToString(hash.Sum(nil)[:9])
}

// displayableValue returns the values as one text, or "" if they are too long or any word might be a secret.
func displayableValue(values map[string]int) string {
	text := strings.Join(slices.Sorted(maps.Keys(values)), " ")
	if len(text) > maxDisplayedValueBytes || !xslices.All(strings.Fields(text), nonSecretWordPattern.MatchString) {
		return ""
	}
	return text
}
