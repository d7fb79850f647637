package dns

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/miekg/dns"

	"carbonio-check/checks/peer"
	"carbonio-check/internal/x/xslices"
)

const (
	// ednsPayloadBytes is the advertised UDP reply size, which avoids IP fragmentation (DNS flag day 2020).
	ednsPayloadBytes = 1232
	// maxValuesPerAnswer limits how many values of one answer are recorded, because an answer may hold thousands.
	// Other recorded lists have the same limit.
	maxValuesPerAnswer = 64
	// maxCNAMEChain limits the aliases that are followed. Resolvers give up earlier; BIND follows 11.
	maxCNAMEChain = 16
	// maxPacketBytes is the size of the largest possible DNS message.
	maxPacketBytes = dns.MaxMsgSize
)

// ednsUnsupportedRcodes are the response codes with which a server that does not support EDNS rejects a query.
var ednsUnsupportedRcodes = []int{dns.RcodeFormatError, dns.RcodeNotImplemented, dns.RcodeBadVers}

// A dnsQuery is a question in flight. Its dnsAnswer is filled in when the reply arrives.
type dnsQuery struct {
	dnsAnswer
	wireQuestion dns.Question
	id           uint16
	withoutEDNS  bool
	firstSentAt  time.Time
	sendCount    int
	// localErr is a failure on this machine, such as a lack of file descriptors, and not a fault of the server.
	localErr error
}

// toWireQuestion returns question in the form that a DNS packet holds, or false if its name is invalid.
func toWireQuestion(question dnsQuestion) (dns.Question, bool) {
	name := dns.Fqdn(question.Name)
	if question.Type == "PTR" {
		var err error
		if name, err = dns.ReverseAddr(question.Name); err != nil {
			return dns.Question{}, false
		}
	}

	// Pack the name into a message and unpack it again, so that it is escaped in the same way as the name in a reply.
	message := new(dns.Msg).SetQuestion(name, dns.StringToType[question.Type])
	packet, err := message.Pack()
	if err != nil || message.Unpack(packet) != nil {
		return dns.Question{}, false
	}
	return message.Question[0], true
}

// message returns the DNS message that is sent for the query.
func (q *dnsQuery) message() *dns.Msg {
	message := new(dns.Msg).SetQuestion(q.wireQuestion.Name, q.wireQuestion.Qtype)
	message.Id = q.id
	if !q.withoutEDNS {
		message.SetEdns0(ednsPayloadBytes, false)
	}
	return message
}

// roundTripTCP sends the query over a TCP connection, and returns the packet of the reply, or nil.
func (q *dnsQuery) roundTripTCP(conn net.Conn) ([]byte, error) {
	stream := &dns.Conn{Conn: conn}
	if err := stream.WriteMsg(q.message()); err != nil {
		return nil, err
	}
	return stream.ReadMsgHeader(nil)
}

// unpackReply returns the message in packet. Unlike the DNS library, it also returns an error if a section has fewer
// records than the header announces (RFC 1035 §4.1.1). The message is never nil.
func unpackReply(packet []byte) (*dns.Msg, error) {
	reply := new(dns.Msg)
	if err := reply.Unpack(packet); err != nil || reply.Truncated {
		return reply, err
	}

	for section, actual := range []int{len(reply.Question), len(reply.Answer), len(reply.Ns), len(reply.Extra)} {
		if announced := int(binary.BigEndian.Uint16(packet[4+2*section:])); announced != actual {
			return reply, fmt.Errorf("the header counts %d records where there are %d", announced, actual)
		}
	}
	return reply, nil
}

// isAnsweredBy reports whether reply belongs to the query. A server may omit the question from an error reply.
func (q *dnsQuery) isAnsweredBy(reply *dns.Msg) bool {
	if !reply.Response || reply.Id != q.id {
		return false
	}
	if len(reply.Question) == 0 {
		return reply.Rcode != dns.RcodeSuccess && reply.Rcode != dns.RcodeNameError
	}

	echoed := reply.Question[0]
	return len(reply.Question) == 1 &&
		echoed.Qtype == q.wireQuestion.Qtype &&
		echoed.Qclass == q.wireQuestion.Qclass &&
		strings.EqualFold(echoed.Name, q.wireQuestion.Name)
}

// readReply fills in the query's answer from reply. The values are the records of the requested type for the name,
// or for the end of its CNAME chain.
func (q *dnsQuery) readReply(reply *dns.Msg) {
	q.Took = time.Since(q.firstSentAt)
	q.Contact = peer.Contact{}
	q.Rcode = cmp.Or(dns.RcodeToString[reply.Rcode], fmt.Sprintf("RCODE%d", reply.Rcode))
	q.IsLocal = reply.Authoritative && len(reply.Answer) > 0 && reply.Answer[0] != nil &&
		reply.Answer[0].Header().Ttl == 0

	name := q.wireQuestion.Name
	for len(q.Aliases) < maxCNAMEChain {
		alias := q.collectValues(reply, name)
		if alias == "" || len(q.Values) > 0 {
			break
		}

		isLoop := slices.Contains(q.Aliases, trimRootDot(alias))
		q.Aliases = append(q.Aliases, trimRootDot(alias))
		if isLoop {
			break
		}
		name = alias
	}

	q.Values = xslices.SortedUnique(q.Values)
	q.OmittedValues = max(0, len(q.Values)-maxValuesPerAnswer)
	q.Values = q.Values[:len(q.Values)-q.OmittedValues]
}

// collectValues appends the reply's records of the requested type for name to q.Values.
// It returns the target of the CNAME record for name, or "" if there is none.
func (q *dnsQuery) collectValues(reply *dns.Msg, name string) (alias string) {
	for _, record := range reply.Answer {
		if record == nil || !strings.EqualFold(record.Header().Name, name) {
			continue
		}
		if cname, ok := record.(*dns.CNAME); ok {
			alias = cname.Target
		} else if value := recordValue(record); value != "" && record.Header().Rrtype == q.wireQuestion.Qtype {
			q.Values = append(q.Values, value)
		}
	}
	return alias
}

// recordValue returns the content of an A, AAAA, PTR, MX or TXT record as text, and "" for any other type.
func recordValue(record dns.RR) string {
	switch record := record.(type) {
	case *dns.A:
		if address, ok := netip.AddrFromSlice(record.A); ok {
			return address.Unmap().String()
		}
	case *dns.AAAA:
		if address, ok := netip.AddrFromSlice(record.AAAA); ok {
			return address.String()
		}
	case *dns.PTR:
		return trimRootDot(record.Ptr)
	case *dns.MX:
		if record.Mx != "" {
			return fmt.Sprintf("%d %s", record.Preference, trimRootDot(record.Mx))
		}
	case *dns.TXT:
		return strings.Join(record.Txt, "")
	}
	return ""
}

// trimRootDot returns name without its trailing dot. The root name "." is returned unchanged.
func trimRootDot(name string) string { return cmp.Or(strings.TrimSuffix(name, "."), ".") }
