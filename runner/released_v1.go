package runner

// This file upgrades observations files from format version 1, which release 0.1.0 wrote, to format version 3.
//
// Version 1 has a header that includes the topology, and then one observation on each line. It has no plan and no
// trailer. Its errors are texts without codes, and it has a separate observation for each port.

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"maps"
	"slices"

	"carbonio-check/platform"

	"carbonio-check/internal/secrets/redact"
)

// The lines of a version 1 file.
type (
	headerV1 struct {
		Run    json.RawMessage `json:"run"`
		Node   string          `json:"node"`
		Checks []string        `json:"checks"`
		Scope  struct {
			Topology json.RawMessage            `json:"topology"`
			Release  string                     `json:"release"`
			Policy   map[string]json.RawMessage `json:"policy"`
			Vantages []jsonObject               `json:"vantages"`
		} `json:"scope"`
	}
	observationV1 struct {
		Subject string   `json:"subject"`
		Target  targetV1 `json:"target"`
		Vantage string   `json:"vantage"`
		At      string   `json:"at"`
		Took    int64    `json:"took"`
		Data    any      `json:"data"`
		Error   string   `json:"error"`
	}
	targetV1 struct {
		Kind    string   `json:"kind"`
		Name    string   `json:"name"`
		Node    string   `json:"node"`
		Address string   `json:"address"`
		Args    []string `json:"args"`
	}
)

// These types are the observation lines of a version 3 file.
// They duplicate the current types, so that later changes to those do not alter the conversion from version 1.
type (
	observationV3 struct {
		Subject string     `json:"subject"`
		Kind    string     `json:"kind"`
		Target  targetV3   `json:"target"`
		Vantage string     `json:"vantage"`
		At      string     `json:"at"`
		Took    int64      `json:"took"`
		Data    any        `json:"data,omitempty"`
		Error   jsonObject `json:"unseen,omitempty"`
	}
	targetV3 struct {
		Name    string `json:"name"`
		Node    string `json:"node,omitempty"`
		Address string `json:"address,omitempty"`
		Params  any    `json:"ask,omitempty"`
	}
)

// upgradeFromV1 converts one node's lines from file format version 1 to version 3. It passes unreadable lines on
// unchanged, so that the Reader rejects the file. A file with an unreadable line may have lost other data too.
func upgradeFromV1(lines [][]byte) [][]byte {
	var header headerV1
	if err := decodeLineV1(lines[0], &header); err != nil {
		return [][]byte{bytes.Replace(lines[0], []byte("/v1"), []byte("/v3"), 1)}
	}

	var observations []observationV3
	var unreadableLines [][]byte
	for _, line := range lines[1:] {
		var old observationV1
		if err := decodeLineV1(line, &old); err != nil {
			unreadableLines = append(unreadableLines, line)
			continue
		}
		observations = appendUpgradedV1(observations, old)
	}

	planned := map[string][]targetV3{}
	for _, observation := range observations {
		kind := observation.Subject + "." + observation.Kind
		target := observation.Target
		target.Params = nil
		planned[kind] = append(planned[kind], target)
	}

	// The schema must be the first key, because the Reader recognises a header by it.
	headerFields := reencodeJSON(header.toV3(slices.Sorted(maps.Keys(planned))))[1:]
	upgraded := [][]byte{
		append([]byte(`{"schema":"carbonio-check/observations/v3",`), headerFields...),
		reencodeJSON(jsonObject{"topology": header.Scope.Topology}),
		reencodeJSON(jsonObject{"planned": planned}),
	}
	for _, observation := range observations {
		upgraded = append(upgraded, reencodeJSON(observation))
	}
	upgraded = append(upgraded, unreadableLines...)

	digest := sha256.Sum256(append(bytes.Join(upgraded, []byte("\n")), '\n'))
	trailer := jsonObject{"observations": len(observations), "digest": "sha256:" + hex.EncodeToString(digest[:])}
	return append(upgraded, reencodeJSON(jsonObject{"trailer": trailer}))
}

// decodeLineV1 decodes a line, and redacts the secrets that 0.1.0 did not recognise.
func decodeLineV1(line []byte, destination any) error {
	redacted := redact.MapJSONStrings(line, func(_, text string) string { return platform.Redact(text) })

	decoder := json.NewDecoder(bytes.NewReader(redacted))
	decoder.UseNumber() // Some numbers have 64 bits, which a float64 would round.
	return decoder.Decode(destination)
}

// reencodeJSON returns the JSON for a value that was decoded from JSON, and so can always be encoded.
func reencodeJSON(value any) []byte {
	encoded, _ := json.Marshal(value)
	return encoded
}

// defaultThresholdsJSONV1 holds the thresholds that 0.1.0 wrote if the user had not set any.
const defaultThresholdsJSONV1 = `{"ntp_servers":["ntp.ubuntu.com"],"clock_warn":"500ms","clock_fail":"5s","ping_rtt":"10ms",
"resolver_time":"200ms","mtu":1500,"space_free":10,"inodes_free":10,"users":0,"quota_gb":5,
"s3_throughput_mb":100,"s3_ttfb":"50ms","s3_stability":2}`

// toV3 returns the fields of a version 3 header, apart from the schema.
func (h headerV1) toV3(probeKinds []string) jsonObject {
	vantages := []jsonObject{}
	for _, vantage := range h.Scope.Vantages {
		vantages = append(vantages, jsonObject{
			"node":         vantage["node"],
			"phase":        vantage["phase"],
			"os":           vantage["os"],
			"release":      h.Scope.Release,
			"release_from": h.releaseSource(vantage),
		})
	}

	return jsonObject{
		"run":      h.Run,
		"node":     h.Node,
		"asked":    h.Checks,
		"looks":    probeKinds,
		"settings": h.userSettings(),
		"scope":    jsonObject{"release": h.Scope.Release, "vantages": vantages},
	}
}

// userSettings returns the thresholds that differ from the defaults of 0.1.0, by their version 3 keys.
func (h headerV1) userSettings() jsonObject {
	var defaults map[string]json.RawMessage
	_ = json.Unmarshal([]byte(defaultThresholdsJSONV1), &defaults)

	settings := jsonObject{}
	for key, defaultValue := range defaults {
		if value := h.Scope.Policy[key]; len(value) > 0 && !bytes.Equal(value, defaultValue) {
			settings["policy."+key] = value
		}
	}
	return settings
}

// releaseSource returns a text that says how the Carbonio release in the header was determined. carbonio-check 0.1.0
// assumed Carbonio 26.6 by default, so any other release must have come from the flag --release.
func (h headerV1) releaseSource(vantage jsonObject) string {
	switch {
	case h.Scope.Release != "26.6":
		return "--release"
	case vantage["phase"] == "health":
		return "the newest known, because carbonio-check 0.1.0 did not read it"
	}
	return "the newest known"
}
