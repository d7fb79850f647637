package mark

// A Headline states a problem and its repair in a few words each, to be read on a phone after the name of the node.
//
// It reaches mail headers and chat channels. So it consists of our own words, numbers, dates, and validated names of
// nodes, units and mount points, and never quotes a file or a server.
type Headline struct {
	// Problem is a clause such as "Postfix is stopped".
	Problem string `json:"problem"`
	// Repair says what is true once the problem is fixed, such as "Postfix runs again".
	Repair string `json:"repair,omitempty"`
}
