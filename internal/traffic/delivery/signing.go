package delivery

import (
	"strconv"
	"strings"
)

// SigningPort is the port on which Carbonio's Postfix hands mail to itself, to have OpenDKIM sign it.
const SigningPort = 10030

// IsFromSigningPort reports whether the failure is that of the port at which mail is signed. amavis passes its reply on.
func (f Failure) IsFromSigningPort(reason string) bool {
	return f.Hop.Port == SigningPort || strings.Contains(reason, "]:"+strconv.Itoa(SigningPort))
}

// IsOfOpenDKIM reports whether that port has given Postfix's reply for a failed milter. A stored reason may lack its end.
func (f Failure) IsOfOpenDKIM(reason string) bool {
	return f.IsFromSigningPort(reason) && strings.Contains(reason, "4.7.1 Service unavailable")
}
