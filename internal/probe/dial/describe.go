package dial

import "carbonio-check/checks/peer"

// Describe returns the peer's current state as the end of a sentence, such as "is not responding".
// It is for messages. Skip reasons and observations use [peer.Contact.String], whose wording must stay the same.
func Describe(contact peer.Contact) string {
	switch contact.State {
	case peer.Refused:
		return "is refusing connections"
	case peer.NoResponse:
		return "is not responding"
	case peer.HungUp:
		return "is closing connections without responding"
	default:
		return contact.String()
	}
}
