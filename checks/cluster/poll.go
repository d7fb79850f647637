package cluster

// A Tristate is the truth value of a statement that may not have been observed.
type Tristate int

// The values of a Tristate. The zero value is Unknown, so that missing data is never read as No.
const (
	Unknown Tristate = iota
	No
	Yes
)

// FromBool returns Yes for true and No for false.
func FromBool(holds bool) Tristate {
	if holds {
		return Yes
	}
	return No
}

// A PollResult lists the members for which a statement is true, false and unknown (Unseen).
type PollResult[M any] struct{ Yes, No, Unseen []M }

// Poll evaluates a statement for each member.
func Poll[M any](members []M, holds func(M) Tristate) PollResult[M] {
	var result PollResult[M]
	for _, member := range members {
		switch holds(member) {
		case Yes:
			result.Yes = append(result.Yes, member)
		case No:
			result.No = append(result.No, member)
		default:
			result.Unseen = append(result.Unseen, member)
		}
	}
	return result
}

// AtLeast returns whether the statement holds for n or more members. It returns No only if the count would stay below n
// even if the statement held for every unobserved member.
func (r PollResult[M]) AtLeast(n int) Tristate {
	switch {
	case len(r.Yes) >= n:
		return Yes
	case len(r.Yes)+len(r.Unseen) < n:
		return No
	}
	return Unknown
}

// None returns whether the statement holds for no member.
func (r PollResult[M]) None() Tristate {
	switch {
	case len(r.Yes) > 0:
		return No
	case len(r.Unseen) > 0:
		return Unknown
	}
	return Yes
}

// ExactlyOne returns whether the statement holds for exactly one member.
// It never returns Yes while a member is unobserved, because that member could be a second one.
func (r PollResult[M]) ExactlyOne() Tristate {
	switch {
	case len(r.Yes) > 1, len(r.Yes)+len(r.Unseen) == 0:
		return No
	case len(r.Yes) == 1 && len(r.Unseen) == 0:
		return Yes
	}
	return Unknown
}
