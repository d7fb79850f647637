package roundtrip

// This file holds the requests that the web client sends to the mailbox (store/docs/soap.txt in carbonio-mailbox).

import (
	"cmp"
	"encoding/json"
	"errors"
	"slices"
	"strconv"
	"strings"
	"time"

	"carbonio-check/checks/peer"
	"carbonio-check/internal/probe/dial"
	"carbonio-check/internal/probe/imapclient"
	"carbonio-check/internal/x/lazyregexp"
)

const (
	accountNamespace = "urn:zimbraAccount"
	mailNamespace    = "urn:zimbraMail"

	// neededQuota is the room for the messages of a large platform, with all their headers.
	neededQuota = 64 << 10

	// maxSendAttempts allows for the minute in which the mailbox's sidecar still takes turns with an MTA that has stopped.
	maxSendAttempts = 3

	errNotMailbox = dial.UnexpectedReplyError("mailbox")
)

// foldersByID holds the folders' numbers, which are the same in every account (Mailbox.java).
var foldersByID = map[string]string{"2": imapclient.Inbox, "4": imapclient.Junk, "5": imapclient.Sent}

// deniedCodes are the faults that concern the account (AccountServiceException.java).
var deniedCodes = []string{"account.AUTH_FAILED", "account.CHANGE_PASSWORD", "account.MAINTENANCE_MODE", "account.ACCOUNT_INACTIVE"}

// An element is a part of a request, in the mailbox's JSON form of XML.
type element map[string]any

type content struct {
	Text string `json:"_content"`
}

func (w *webSession) logInWithSOAP() error {
	var response struct {
		AuthToken []content
		CSRFToken content
	}
	err := w.call("Auth", accountNamespace, element{
		"csrfTokenSecured": "1",
		"account":          element{"by": "name", "_content": w.User},
		"password":         content{w.Password},
	}, &response)
	if err != nil {
		return err
	}
	if len(response.AuthToken) == 0 {
		return errNotMailbox
	}

	w.token, w.csrfToken = response.AuthToken[0].Text, response.CSRFToken.Text
	w.host.RegisterSecret(w.token)
	w.host.RegisterSecret(w.csrfToken)
	return nil
}

// openAccount sends the web client's first request, which needs the account's own mailstore and its database.
func (w *webSession) openAccount() error {
	var response struct {
		Used  int64
		Attrs struct {
			Values struct {
				ImapEnabled string `json:"zimbraImapEnabled"`
				Quota       string `json:"zimbraMailQuota"`
			} `json:"_attrs"`
		}
	}
	if err := w.call("GetInfo", accountNamespace, element{"sections": "mbox,attrs"}, &response); err != nil {
		return during("GetInfoRequest", err)
	}

	attributes := response.Attrs.Values
	if attributes.ImapEnabled == "FALSE" {
		w.imapOffFor = OfAccount
	} else if attributes.ImapEnabled != "" {
		w.imapOffFor = ""
	}
	quota, _ := strconv.ParseInt(attributes.Quota, 10, 64) // An account without a quota has 0.
	w.data.IsFull = quota > 0 && quota-response.Used < neededQuota
	return nil
}

// send leaves a copy in Sent, without which the mailbox would not need its store.
func (w *webSession) send(subject string) error {
	message := element{
		"e":  []element{{"t": "f", "a": w.User}, {"t": "t", "a": w.User}},
		"su": subject,
		"mp": element{"ct": "text/plain", "content": body},
	}

	for attempt := 1; ; attempt++ {
		err := w.call("SendMsg", mailNamespace, element{"m": message}, new(struct{}))
		if !errors.As(err, new(refusal)) || !w.HasSeveralMTAs || attempt == maxSendAttempts {
			return during(sendMessageRequest, err)
		}
	}
}

// list has no search term, and so needs no index.
func (w *webSession) list() ([]storedMessage, error) {
	var response struct {
		Messages []struct {
			ID        string
			Folder    string `json:"l"`
			Subject   string `json:"su"`
			Received  int64  `json:"d"`
			Addresses []struct {
				Type    string `json:"t"`
				Address string `json:"a"`
			} `json:"e"`
		} `json:"m"`
	}
	err := w.call("Search", mailNamespace, element{
		"types":  "message",
		"query":  "is:anywhere",
		"sortBy": "dateDesc",
		"limit":  MaxListedMessages,
	}, &response)

	var messages []storedMessage
	for _, found := range response.Messages {
		message := storedMessage{
			folder:   cmp.Or(foldersByID[found.Folder], "folder "+found.Folder),
			id:       found.ID,
			subject:  found.Subject,
			received: time.UnixMilli(found.Received),
		}
		for _, address := range found.Addresses {
			if address.Type == "f" {
				message.from = address.Address
			}
		}
		messages = append(messages, message)
	}
	return messages, during("SearchRequest", err)
}

func (w *webSession) remove(messages []storedMessage) error {
	request := element{"action": element{"op": "delete", "id": joinIDs(messages)}}
	return during("MsgActionRequest", w.call("MsgAction", mailNamespace, request, new(struct{})))
}

// close removes the token from LDAP. If that fails, the token expires by itself.
func (w *webSession) close() {
	if !w.isBroken {
		_ = w.call("EndSession", accountNamespace, element{"logoff": 1}, new(struct{}))
	}
}

// call sends the request with the given name, and decodes the response.
func (w *webSession) call(name, namespace string, request element, response any) error {
	request["_jsns"] = namespace
	session := element{"_jsns": "urn:zimbra"}
	if w.token != "" {
		session["authToken"] = w.token
	}
	if w.csrfToken != "" {
		session["csrfToken"] = w.csrfToken
	}

	envelope := element{"Header": element{"context": session}, "Body": element{name + "Request": request}}
	reply, err := w.exchange("/service/soap/"+name+"Request", nil, envelope)
	if err != nil {
		return err
	}

	var decoded struct{ Body map[string]json.RawMessage }
	_ = peer.DecodeJSON(reply.body, &decoded) // Any other body is described by its status.

	switch {
	case decoded.Body["Fault"] != nil:
		return parseFault(decoded.Body["Fault"])
	case reply.status/100 != 2 && w.token != "":
		// This node was let in, so no rule for its address explains that.
		return refusal{reply: reply.formatStatus(), outcome: Failed}
	case reply.status/100 != 2:
		return reply.asError()
	case json.Unmarshal(decoded.Body[name+"Response"], response) != nil:
		return errNotMailbox
	}
	return nil
}

// smtpReplyPattern finds the MTA's reply, which the mailbox puts behind the names of several exceptions.
var smtpReplyPattern = lazyregexp.New(`\b[45]\d\d [45]\.\d+\.\d+ .*`)

func parseFault(encoded json.RawMessage) error {
	var fault struct {
		Reason struct{ Text string }
		Detail struct{ Error struct{ Code string } }
	}
	if json.Unmarshal(encoded, &fault) != nil {
		return errNotMailbox
	}

	code := fault.Detail.Error.Code
	reason, _, _ := strings.Cut(fault.Reason.Text, "\n")
	if reply := smtpReplyPattern.FindString(fault.Reason.Text); reply != "" {
		reason = reply
	}

	if slices.Contains(deniedCodes, code) {
		return refusal{reply: code + ": " + reason, outcome: Denied}
	}
	return refusal{reply: code + ": " + reason, outcome: Failed}
}
