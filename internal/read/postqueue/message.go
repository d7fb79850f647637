package postqueue

// This file decodes a line of "postqueue -j".
//
// Postfix repeats the reason for each recipient, so the listing of a hijacked account's mail has hundreds of megabytes.
// With encoding/json alone, a busy MTA would not get through it before the deadline.

import (
	"bytes"
	"encoding/json"
	"slices"
	"time"
	"unicode/utf8"
)

// A Message is one line of "postqueue -j".
type Message struct {
	Queue      string      `json:"queue_name"`
	ID         string      `json:"queue_id"`
	Arrival    int64       `json:"arrival_time"`
	Sender     string      `json:"sender"`
	Recipients []Recipient `json:"recipients"`
}

// A Recipient is an address that a message has not reached yet. Reason says why the last attempt has failed.
type Recipient struct {
	Address string `json:"address"`
	Reason  string `json:"delay_reason"`
}

// ArrivalTime returns when Postfix has accepted the message.
func (m Message) ArrivalTime() time.Time { return time.Unix(m.Arrival, 0).UTC() }

// decodeMessage returns the message on a line. Only the recipients in Postfix's own layout bypass encoding/json.
func decodeMessage(line []byte) (Message, error) {
	var message Message

	if head, list, found := bytes.Cut(line, []byte(`, "recipients": [{`)); found {
		recipients, ok := scanRecipients(list)
		if ok && json.Unmarshal(append(slices.Clip(head), '}'), &message) == nil {
			message.Recipients = recipients
			return message, nil
		}
	}

	err := json.Unmarshal(line, &message)
	return message, err
}

// scanRecipients parses the end of a line, such as `"address": "a", "delay_reason": "b"}, {"address": "c"}]}`.
// It reports false for any other layout than that of src/postqueue/showq_json.c.
func scanRecipients(text []byte) (recipients []Recipient, ok bool) {
	var recipient Recipient
	var lastReason string

	for {
		key, rest, hasKey := cutJSONString(text)
		rest, hasColon := bytes.CutPrefix(rest, []byte(": "))
		value, rest, hasValue := cutJSONString(rest)
		if !hasKey || !hasColon || !hasValue {
			return nil, false
		}

		switch string(key) {
		case "address":
			recipient.Address = string(value)
		case "delay_reason":
			if lastReason != string(value) {
				lastReason = string(value)
			}
			recipient.Reason = lastReason
		}

		if text, ok = bytes.CutPrefix(rest, []byte(", ")); ok {
			continue
		}
		recipients = append(recipients, recipient)
		recipient = Recipient{}

		if text, ok = bytes.CutPrefix(rest, []byte("}, {")); !ok {
			return recipients, string(bytes.TrimSpace(rest)) == "}]}"
		}
	}
}

// cutJSONString returns the value of the JSON string at the start of a text, and the text after it.
func cutJSONString(text []byte) (value, rest []byte, ok bool) {
	content, ok := bytes.CutPrefix(text, []byte(`"`))
	if !ok {
		return nil, nil, false
	}

	value, rest, ok = bytes.Cut(content, []byte(`"`))
	if bytes.IndexByte(value, '\\') < 0 && utf8.Valid(value) {
		return value, rest, ok
	}

	var unescaped string
	decoder := json.NewDecoder(bytes.NewReader(text))
	err := decoder.Decode(&unescaped)
	return []byte(unescaped), text[decoder.InputOffset():], err == nil
}
