package s3

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"carbonio-check/internal/x/lazyregexp"
	"carbonio-check/platform"
)

var (
	// uuidPattern validates a bucket's UUID before it is used as a command-line argument.
	uuidPattern        = lazyregexp.New(`^[0-9a-fA-F]{8}(-[0-9a-fA-F]{4}){3}-[0-9a-fA-F]{12}$`)
	volumeUsagePattern = lazyregexp.New(`^server:\s*(\S+)\s+volume:\s*(\S.*?)\s*$`)
)

// parseBucketList returns the buckets and the credentials in Carbonio's list of buckets.
// It accepts the documented text format, and JSON. The JSON's shape is undocumented, so the whole tree is searched.
func parseBucketList(output string) (buckets []carbonioBucket, secrets []string, err error) {
	tree, isJSON := decodeJSONResponse(output)
	if !isJSON {
		tree = parseTextBucketList(output)
	}

	hasUnknownBucket := false
	walkJSONObjects(tree, "", func(_ string, object map[string]any) {
		secrets = append(secrets, findSecrets(object)...)

		bucket := carbonioBucket{
			UUID: scalarField(object, "uuid", "bucketConfigurationId", "id"),
			Name: scalarField(object, "bucketName", "bucket_name"),
		}
		switch {
		case bucket.Name == "":
		case uuidPattern.MatchString(bucket.UUID):
			bucket.Usages = findVolumeUsages(object)
			buckets = append(buckets, bucket)
		default:
			hasUnknownBucket = true
		}
	})

	if hasUnknownBucket || len(buckets) == 0 && !isEmptyListing(tree) {
		return nil, secrets, errors.New("printed a bucket list in an unknown format")
	}
	return buckets, secrets, nil
}

// isEmptyListing reports whether a response is {"values": []}. No other response proves that there is no bucket.
func isEmptyListing(response any) bool {
	object, _ := response.(map[string]any)
	values, isList := object["values"].([]any)
	return isList && len(values) == 0
}

// findSecrets returns the values of the object's credential fields.
func findSecrets(object map[string]any) []string {
	var secrets []string
	for key, value := range object {
		if text, ok := value.(string); ok && platform.IsSecretName(key) && isSecretWorthRedacting(text) {
			secrets = append(secrets, text)
		}
	}
	return secrets
}

// isSecretWorthRedacting reports whether a credential's value should be redacted. It is false for a mask such as the
// "xxxxx" in the Carbonio manual, and for a very short value, whose redaction would garble unrelated text.
func isSecretWorthRedacting(value string) bool {
	return len(value) >= 4 && strings.Trim(value, "x*") != ""
}

// findVolumeUsages returns the powerstore volumes that are listed anywhere inside a bucket's JSON object.
func findVolumeUsages(bucket map[string]any) []volumeUsage {
	var usages []volumeUsage
	walkJSONObjects(bucket, "", func(path string, object map[string]any) {
		usage := volumeUsage{Server: scalarField(object, "server"), Volume: scalarField(object, "volume")}
		if strings.Contains(path, "powerstore") && usage.Server != "" {
			usages = append(usages, usage)
		}
	})
	return usages
}

// parseTextBucketList converts the text output of listBuckets to the tree that decoding JSON would produce.
// Each line holds a key and its value, and the heading "usage in powerstore volumes" is followed by a line per volume.
func parseTextBucketList(output string) any {
	bucket := map[string]any{}
	buckets := []any{bucket}
	var heading string

	for line := range strings.Lines(output) {
		line = strings.TrimSpace(line)
		key, value, _ := strings.Cut(line, " ")
		if key == "bucketName" {
			bucket = map[string]any{}
			buckets = append(buckets, bucket)
		}

		if match := volumeUsagePattern.FindStringSubmatch(line); match != nil {
			usages, _ := bucket[heading].([]any)
			bucket[heading] = append(usages, map[string]any{"server": match[1], "volume": match[2]})
			continue
		}
		heading = line
		bucket[key] = strings.TrimSpace(value)
	}
	return buckets
}

// decodeJSONResponse returns the "response" field of a command's JSON output, or the whole JSON if it has no such field.
// It returns false if the output is not JSON or reports an error.
func decodeJSONResponse(output string) (any, bool) {
	start := strings.IndexAny(output, "{[")
	if start < 0 {
		return nil, false
	}

	var tree any
	if err := json.NewDecoder(strings.NewReader(output[start:])).Decode(&tree); err != nil {
		return nil, false
	}
	if object, ok := tree.(map[string]any); ok && (object["response"] != nil || object["ok"] == false) {
		return object["response"], object["ok"] != false
	}
	return tree, true
}

// walkJSONObjects calls visit for every object in a decoded JSON tree, in key order.
// The path consists of the lower-case keys that lead to the object, separated by slashes.
func walkJSONObjects(tree any, path string, visit func(path string, object map[string]any)) {
	switch node := tree.(type) {
	case map[string]any:
		visit(path, node)
		for _, key := range slices.Sorted(maps.Keys(node)) {
			walkJSONObjects(node[key], path+"/"+strings.ToLower(key), visit)
		}
	case []any:
		for _, element := range node {
			walkJSONObjects(element, path, visit)
		}
	}
}

// scalarField returns, as text, the first string, boolean or number that the object has under one of the names.
// It ignores the case of the names, and returns "" if there is no such field.
func scalarField(object map[string]any, names ...string) string {
	for _, name := range names {
		for _, key := range slices.Sorted(maps.Keys(object)) {
			switch value := object[key].(type) {
			case string, bool, float64:
				if strings.EqualFold(key, name) {
					return fmt.Sprint(value)
				}
			}
		}
	}
	return ""
}

// boolField returns the value of a field that holds a boolean, "true" or 1. It returns nil if there is no such field.
func boolField(object map[string]any, names ...string) *bool {
	value := scalarField(object, names...)
	if value == "" {
		return nil
	}
	return new(strings.EqualFold(value, "true") || value == "1")
}

// parseVolumes returns the primary volumes in the JSON output of "carbonio powerstore getAllVolumes".
func parseVolumes(output string) ([]primaryVolume, error) {
	tree, ok := decodeJSONResponse(output)
	if !ok {
		return nil, errors.New("printed no JSON")
	}

	var volumes []primaryVolume
	walkJSONObjects(tree, "", func(path string, object map[string]any) {
		name := scalarField(object, "name", "volumeName")
		volumeType := strings.ToLower(scalarField(object, "type", "volumeType"))
		isPrimary := strings.Contains(path, "primar") || strings.HasPrefix(volumeType, "primary")
		if name == "" || !isPrimary {
			return
		}

		volumes = append(volumes, primaryVolume{
			Name:        name,
			Store:       scalarField(object, "storeType", "store_type"),
			Current:     boolField(object, "isCurrent", "current", "current_volume"),
			Centralized: boolField(object, "centralized", "isCentralized"),
		})
	})

	if len(volumes) == 0 {
		return nil, errors.New("lists no primary volume in a known format")
	}
	return volumes, nil
}
