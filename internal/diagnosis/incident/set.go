package incident

// A Set holds the incidents of a list of findings.
type Set struct {
	// Open has every problem that counts towards the verdict, in the order in which to fix them.
	Open []Incident
	// AcceptedOutages has the waived outages, without the other problems of their incidents.
	AcceptedOutages []Incident
}
