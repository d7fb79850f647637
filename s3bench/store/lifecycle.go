package store

import (
	"cmp"
	"context"
	"encoding/xml"
	"strconv"
	"strings"
)

// A LifecycleRule is an enabled lifecycle rule of a bucket, which deletes or moves objects automatically.
type LifecycleRule struct {
	ID string `json:"id"`

	// Prefix restricts the rule to keys that start with it. If it is empty, the rule applies to all keys.
	Prefix string `json:"prefix,omitempty"`

	// Limited is true if the rule applies only to some objects, selected by tag, by size or by another filter.
	Limited bool `json:"limited,omitempty"`

	// Deletes is the age, such as "30 days", or the date at which the rule deletes objects.
	// It is empty if the rule deletes nothing.
	Deletes string `json:"deletes,omitempty"`

	Moves []LifecycleTransition `json:"moves,omitempty"`

	// OldVersionDays is the number of days after which the rule deletes every old version. It is 0 if it keeps any.
	OldVersionDays int `json:"old_version_days,omitempty"`

	// Unknown lists the rule's actions that this package does not recognise.
	Unknown []string `json:"unknown,omitempty"`
}

// A LifecycleTransition is the action of a lifecycle rule that moves objects to another storage class.
type LifecycleTransition struct {
	Class string `json:"class"`
	After string `json:"after"` // After is the age, such as "30 days", or the date at which objects are moved.
}

// lifecycleRuleXML holds the relevant parts of a lifecycle rule in an S3 response
// (https://docs.aws.amazon.com/AmazonS3/latest/API/API_LifecycleRule.html).
type lifecycleRuleXML struct {
	ID, Status, Prefix string

	Filter struct {
		lifecycleFilterXML
		And lifecycleFilterXML
	}

	Expiration            lifecycleTimeXML
	AllVersionsExpiration lifecycleTimeXML // AllVersionsExpiration is a MinIO extension.
	Transition            []struct {
		lifecycleTimeXML
		StorageClass string
	}

	NoncurrentVersionExpiration struct{ NoncurrentDays, NewerNoncurrentVersions string }

	// These actions are harmless, because they only affect incomplete uploads, old versions and delete markers.
	// They are declared so that they are not reported as unknown actions.
	AbortIncompleteMultipartUpload struct{}
	NoncurrentVersionTransition    struct{}
	DelMarkerExpiration            struct{}

	Others []struct{ XMLName xml.Name } `xml:",any"`
}

// lifecycleFilterXML holds the conditions that select the objects for a lifecycle rule.
type lifecycleFilterXML struct {
	Prefix                                    string
	Tag                                       []struct{ Key string }
	ObjectSizeGreaterThan, ObjectSizeLessThan string

	// Others collects non-standard conditions, such as Ceph's ArchiveZone.
	Others []struct{ XMLName xml.Name } `xml:",any"`
}

// hasConditionBesidesPrefix reports whether the filter selects objects by anything other than their key prefix.
func (f lifecycleFilterXML) hasConditionBesidesPrefix() bool {
	return len(f.Tag) > 0 || len(f.Others) > 0 || f.ObjectSizeGreaterThan != "" || f.ObjectSizeLessThan != ""
}

// lifecycleTimeXML holds the object age or the date at which a lifecycle action takes effect.
type lifecycleTimeXML struct{ Days, Date string }

// String returns the age, such as "30 days", or else the date. It returns "" if neither is set.
func (t lifecycleTimeXML) String() string {
	switch t.Days {
	case "":
		return t.Date
	case "1":
		return "1 day"
	}
	return t.Days + " days"
}

// Lifecycle returns the bucket's enabled lifecycle rules.
func (s *Store) Lifecycle(ctx context.Context) ([]LifecycleRule, error) {
	// The XML is decoded here, because the library keeps only one transition of each rule.
	var configuration struct{ Rule []lifecycleRuleXML }
	err := s.readBucketConfig(ctx, "lifecycle", &configuration, func(ctx context.Context) error {
		_, err := s.client.GetBucketLifecycle(ctx, s.bucket)
		return err
	})

	// For a bucket without lifecycle rules, Garage returns a 404 with no error code.
	if isNotFound(err) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}

	var rules []LifecycleRule
	for _, rule := range configuration.Rule {
		if strings.EqualFold(strings.TrimSpace(rule.Status), "Enabled") {
			rules = append(rules, s.convertLifecycleRule(rule))
		}
	}
	return rules, nil
}

// convertLifecycleRule returns the summary of a decoded rule, with all text from the server scrubbed.
func (s *Store) convertLifecycleRule(decoded lifecycleRuleXML) LifecycleRule {
	rule := LifecycleRule{
		ID:      s.Scrub(decoded.ID),
		Prefix:  s.Scrub(cmp.Or(decoded.Prefix, decoded.Filter.Prefix, decoded.Filter.And.Prefix)),
		Limited: decoded.Filter.hasConditionBesidesPrefix() || decoded.Filter.And.hasConditionBesidesPrefix(),
		Deletes: s.Scrub(cmp.Or(decoded.Expiration.String(), decoded.AllVersionsExpiration.String())),
	}

	// A rule that keeps the newest old versions never frees the space of deleted mail, which has only one.
	if expiration := decoded.NoncurrentVersionExpiration; parseCount(expiration.NewerNoncurrentVersions) == 0 {
		rule.OldVersionDays = parseCount(expiration.NoncurrentDays)
	}

	for _, transition := range decoded.Transition {
		rule.Moves = append(rule.Moves, LifecycleTransition{
			Class: s.Scrub(transition.StorageClass),
			After: s.Scrub(transition.String()),
		})
	}
	for _, action := range decoded.Others {
		rule.Unknown = append(rule.Unknown, s.Scrub(action.XMLName.Local))
	}
	return rule
}

// parseCount returns the number in an XML element, or 0 if it has none.
func parseCount(text string) int {
	count, _ := strconv.Atoi(strings.TrimSpace(text))
	return count
}
