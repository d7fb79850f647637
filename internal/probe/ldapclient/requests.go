package ldapclient

import (
	"cmp"
	"errors"
	"iter"
	"time"

	"github.com/go-ldap/ldap/v3"

	"carbonio-check/checks"
)

type (
	// An Entry is one result of a search.
	Entry = ldap.Entry
	// An Attribute is one of an entry's attributes, with its values.
	Attribute = ldap.EntryAttribute
)

const (
	// AnyEntry is the filter that matches every entry.
	AnyEntry = "(objectClass=*)"
	// DefaultMaxResults limits the results of a search, unless its query sets another limit.
	DefaultMaxResults = 100
)

// EscapeFilter returns a value in the form in which it may be part of a filter.
func EscapeFilter(value string) string { return ldap.EscapeFilter(value) }

// ChildDN returns the DN of the entry directly below parent that is named by the attribute's value.
func ChildDN(attribute, value, parent string) string {
	return attribute + "=" + ldap.EscapeDN(value) + "," + parent
}

// ErrNoSuchObject stands for an entry that a server has left out without an error.
var ErrNoSuchObject = ldap.NewError(ldap.LDAPResultNoSuchObject, errors.New("the entry was not returned"))

// A Query describes a search. It returns only the attributes that it names, so a query without any returns none.
type Query struct {
	base       string
	scope      int
	filter     string
	attributes []string

	MaxResults int
	// IncludesGlue makes the server return the empty entries that it has created in place of missing parents.
	IncludesGlue bool
}

// EntryAt returns the query for the entry with the DN.
func EntryAt(dn string, attributes ...string) Query {
	return newQuery(dn, ldap.ScopeBaseObject, AnyEntry, attributes)
}

// Children returns the query for the matching entries directly below base.
func Children(base, filter string, attributes ...string) Query {
	return newQuery(base, ldap.ScopeSingleLevel, filter, attributes)
}

// Subtree returns the query for the matching entries at any depth from base on.
func Subtree(base, filter string, attributes ...string) Query {
	return newQuery(base, ldap.ScopeWholeSubtree, filter, attributes)
}

func newQuery(base string, scope int, filter string, attributes []string) Query {
	// An empty list would request all attributes, and "1.1" requests none (RFC 4511, section 4.5.1.8).
	if len(attributes) == 0 {
		attributes = []string{"1.1"}
	}
	return Query{base: base, scope: scope, filter: filter, attributes: attributes, MaxResults: DefaultMaxResults}
}

func (q Query) request() *ldap.SearchRequest {
	request := ldap.NewSearchRequest(q.base, q.scope, ldap.NeverDerefAliases, q.MaxResults, 0, false, q.filter, q.attributes, nil)
	if q.IncludesGlue {
		request.Controls = []ldap.Control{ldap.NewControlManageDsaIT(true)}
	}
	return request
}

// Search returns the matching entries. If there are too many, it returns the first ones with an error; see [IsCut].
func (s *Session) Search(query Query) ([]*Entry, error) {
	result, err := s.conn.Search(query.request())
	if result == nil {
		return nil, err
	}
	return result.Entries, err
}

// SearchPages returns all matching entries, a page at a time, whatever the query's limit. The limit on the data that a
// server may send applies to each page, so the caller must limit the number of entries.
func (s *Session) SearchPages(query Query, pageSize uint32) iter.Seq2[[]*Entry, error] {
	return func(yield func([]*Entry, error) bool) {
		paging := ldap.NewControlPaging(pageSize)
		request := query.request()
		request.SizeLimit = 0
		request.Controls = append(request.Controls, paging)

		for {
			s.RenewSizeLimit()
			page, err := s.conn.Search(request)
			if err != nil {
				yield(nil, err)
				return
			}

			next, _ := ldap.FindControl(page.Controls, ldap.ControlTypePaging).(*ldap.ControlPaging)
			if !yield(page.Entries, nil) || next == nil || len(next.Cookie) == 0 {
				return
			}
			paging.SetCookie(next.Cookie)
		}
	}
}

// RenewSizeLimit lets the server send [MaxConnectionBytes] again.
func (s *Session) RenewSizeLimit() { s.socket.RenewLimit() }

// Read is like [Session.Search] for a probe that stores why a search has failed.
func (s *Session) Read(query Query) ([]*Entry, checks.ProbeError) {
	entries, err := s.Search(query)

	// The root DSE always exists, so an empty result means that the login may not read it.
	rootDSEIsHidden := err == nil && query.base == "" && len(entries) == 0
	if rootDSEIsHidden || isAccessDenied(err) {
		return nil, checks.ProbeError{
			Code:  checks.CodePermissionDenied,
			Words: cmp.Or(query.base, "the root DSE") + " cannot be read with this login",
		}
	}

	if err != nil {
		if !IsRefusal(err) {
			s.ConnectionErr = err
		}
		return nil, s.ToProbeError(err)
	}
	return entries, checks.ProbeError{}
}

// EntryExists reports whether the server has an entry with the DN.
func (s *Session) EntryExists(dn string) (bool, error) {
	_, err := s.Search(EntryAt(dn))
	if IsNoSuchObject(err) {
		return false, nil
	}
	return err == nil, err
}

// AddEntry writes an entry that has only a common name and a description.
func (s *Session) AddEntry(dn, name, description string) error {
	request := ldap.NewAddRequest(dn, nil)
	request.Attribute("objectClass", []string{"organizationalRole"})
	request.Attribute("cn", []string{name})
	request.Attribute("description", []string{description})
	return s.conn.Add(request)
}

// DeleteEntry removes the entry with the DN.
func (s *Session) DeleteEntry(dn string) error { return s.conn.Del(ldap.NewDelRequest(dn, nil)) }

// SetRequestTimeout limits the wait for each response, without ending the session.
func (s *Session) SetRequestTimeout(timeout time.Duration) { s.conn.SetTimeout(timeout) }

// ResultCode returns the LDAP result code with which the server refused a request.
// It returns 0 if err is nil or did not come from the server.
func ResultCode(err error) uint16 {
	if ldapErr, ok := errors.AsType[*ldap.Error](err); ok && ldapErr.ResultCode < ldap.ErrorNetwork {
		return ldapErr.ResultCode
	}
	return 0
}

// DescribeResultCode returns the name of the result code in err, without the text that the server added.
func DescribeResultCode(err error) string {
	if name := ldap.LDAPResultCodeMap[ResultCode(err)]; name != "" && IsRefusal(err) {
		return name
	}
	return "no valid response"
}

// RefusesAllWrites reports whether a result code means that a server accepts no writes from any client (RFC 4511,
// appendix A). All other codes are about the login or the entry.
func RefusesAllWrites(code uint16) bool {
	return code == ldap.LDAPResultReferral || code == ldap.LDAPResultUnwillingToPerform || code == ldap.LDAPResultOther
}

// IsRefusal reports whether err is an error response from the server, as opposed to a broken connection.
func IsRefusal(err error) bool { return ResultCode(err) != 0 }

// IsCut reports whether err means only that a search has more results than its limit.
func IsCut(err error) bool { return ResultCode(err) == ldap.LDAPResultSizeLimitExceeded }

// IsNoSuchObject reports whether err means that the base of a search does not exist.
func IsNoSuchObject(err error) bool { return ResultCode(err) == ldap.LDAPResultNoSuchObject }

// IsWrongLogin reports whether err means that the password is wrong, or that the user does not exist.
func IsWrongLogin(err error) bool { return ResultCode(err) == ldap.LDAPResultInvalidCredentials }

// isAccessDenied reports whether err means that the login may not read an entry.
// That includes "no such object", because a server hides the entries that a login may not read.
func isAccessDenied(err error) bool {
	return ldap.IsErrorAnyOf(err,
		ldap.LDAPResultNoSuchObject,
		ldap.LDAPResultInsufficientAccessRights,
		ldap.LDAPResultStrongAuthRequired,
		ldap.LDAPResultInappropriateAuthentication,
		ldap.LDAPResultOperationsError,
	)
}
