package mail

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/carbonio"
	"carbonio-check/internal/read/localuser"
	"carbonio-check/internal/remedy/permissions"
	"carbonio-check/internal/traffic/delivery"
	"carbonio-check/internal/x/lazyregexp"
	"carbonio-check/internal/x/xslices"
)

// These are the Postfix parameters that must know a local domain, a mailbox, and the way to its mailstore.
const (
	domainsParameter   = "virtual_mailbox_domains"
	mailboxesParameter = "virtual_mailbox_maps"
	transportParameter = "transport_maps"
	// ownersParameter must know who may send as the mailbox, if a restriction compares the sender with the login.
	ownersParameter = "smtpd_sender_login_maps"
)

// tableParameters are the Postfix parameters in which Carbonio names LDAP tables (configd.cf in carbonio-core-utils).
var tableParameters = []string{
	domainsParameter, mailboxesParameter, transportParameter,
	"virtual_alias_domains", "virtual_alias_maps", "canonical_maps", "sender_canonical_maps", ownersParameter,
}

// restrictionParameters are those in which Carbonio compares the sender with the login.
var restrictionParameters = []string{"smtpd_sender_restrictions", "smtpd_recipient_restrictions"}

// ownerRestrictionPattern matches the restrictions that refuse a user who has logged in and owns no address.
var ownerRestrictionPattern = lazyregexp.New(`\breject_(?:authenticated_)?sender_login_mismatch\b`)

const (
	// nonexistentDomain is the key with which every LDAP table is tested for errors.
	nonexistentDomain = "carbonio-check.invalid"
	// proxiedLDAPPrefix starts an LDAP table that Postfix's proxymap service opens, as the user in mail_owner.
	// Postfix opens a table without "proxy:" before it gives up the rights of root.
	proxiedLDAPPrefix = "proxy:ldap:"
)

// ldapLookupData is the outcome of LDAP queries made with Postfix's own lookup tables.
// The probe stops at the first kind of fault, in the order of the fields.
type ldapLookupData struct {
	// MailOwner and MailGroup are the user that Postfix's daemons run as, and its primary group.
	MailOwner string `json:"mail_owner,omitempty"`
	MailGroup string `json:"mail_group,omitempty"`
	// HasNoTables is set if none of tableParameters names an LDAP table.
	HasNoTables bool `json:"has_no_tables,omitempty"`

	// ClosedPaths are the tables, or their directories, whose owner and mode keep MailOwner out. QueryFailed is set too
	// if a test as that user has confirmed it. Without root there is no such test.
	ClosedPaths []closedPath `json:"closed_paths,omitempty"`

	QueryFailed bool   `json:"failed,omitempty"`
	FailedTable string `json:"failed_table,omitempty"`

	// RecipientErr is the reason why LDAP could not be searched for a domain and an account that Postfix must know.
	RecipientErr checks.ProbeError `json:"recipient_err,omitzero"`
	// Domain is that domain. It is empty if the platform has none.
	Domain string `json:"domain,omitempty"`
	// FoundIn and MissingFrom are the parameters that have and lack the domain, or the account.
	FoundIn     []string `json:"found_in,omitempty"`
	MissingFrom []string `json:"missing_from,omitempty"`
	// FailedIn are the parameters with a table that returned an error for the domain, or the account.
	FailedIn []string `json:"failed_in,omitempty"`
	// LacksOwner is set if Postfix needs the owner of a sender address, and does not find the account as its own.
	LacksOwner bool `json:"lacks_owner,omitempty"`
	// LookupErr is the reason why postmap could not ask for them.
	LookupErr checks.ProbeError `json:"lookup_err,omitzero"`
}

// closedPath is a file or a directory whose owner and mode keep a user out.
type closedPath struct {
	Path        string `json:"path"`
	IsDirectory bool   `json:"is_directory,omitempty"`
	Owner       string `json:"owner"`
	Group       string `json:"group"`
	Mode        string `json:"mode"` // Mode is in octal, such as "0640".
	// Target is where Path leads.
	Target permissions.Target `json:"target,omitzero"`
}

// observeLDAPLookup queries Postfix's LDAP tables with postmap. The mail log is no substitute, because it shows only
// past lookups, and only if mail came in.
func observeLDAPLookup(ctx context.Context, host checks.Host, _ targetWithoutParams) (ldapLookupData, error) {
	parameters, err := carbonio.PostfixParameters(ctx, host, slices.Concat([]string{"mail_owner"}, tableParameters, restrictionParameters)...)
	if err != nil {
		return ldapLookupData{}, err
	}
	tables := listLDAPTables(parameters)
	client := newTableClient(ctx, host, parameters["mail_owner"])
	data := ldapLookupData{
		MailOwner:   parameters["mail_owner"],
		MailGroup:   cmp.Or(localuser.GroupName(host, client.owner.GID), client.owner.GID),
		HasNoTables: len(tables) == 0,
	}

	data.ClosedPaths, data.QueryFailed = client.findClosedTables(ctx, tables)
	if len(data.ClosedPaths) > 0 {
		return data, nil
	}

	for _, table := range tables {
		_, err := client.query(ctx, nonexistentDomain, table)
		if errors.Is(err, errQueryFailed) {
			data.QueryFailed = true
			data.FailedTable = table
			return data, nil
		}
		if err != nil && !errors.Is(err, errOnlyRootReadsTable) {
			return ldapLookupData{}, err
		}
	}

	// An LDAP account that may read nothing gets no error, only "not found".
	recipient, err := findKnownRecipient(ctx, host)
	data.RecipientErr = checks.ClassifyError(err)
	data.Domain = recipient.domain
	client.lookUpRecipient(ctx, parameters, recipient, &data)
	data.LacksOwner = client.lacksOwner(ctx, parameters, recipient.account)

	if ctx.Err() != nil {
		return ldapLookupData{}, ctx.Err()
	}
	return data, nil
}

// listLDAPTables returns each LDAP table of tableParameters once.
func listLDAPTables(parameters map[string]string) []string {
	var tables []string
	for _, name := range tableParameters {
		for _, entry := range splitPostfixList(parameters[name]) {
			isLDAP := strings.HasPrefix(strings.TrimPrefix(entry, "proxy:"), "ldap:")
			if isLDAP && !slices.Contains(tables, entry) {
				tables = append(tables, entry)
			}
		}
	}
	return tables
}

// tableClient queries lookup tables with the rights that Postfix has for them, as far as this process can get those.
type tableClient struct {
	host  checks.Host
	owner localuser.User // owner is the zero value if /etc/passwd lacks the user in mail_owner.
	// runAsOwner is nil if no program may run as that user.
	runAsOwner checks.Command
	// runPostmap runs postmap for a table of the proxymap service: as that user if possible, or else as zextras.
	runPostmap checks.Command
}

func newTableClient(ctx context.Context, host checks.Host, mailOwner string) tableClient {
	client := tableClient{host: host, runPostmap: host.Zextras}
	owner, found := localuser.Find(host, mailOwner)

	// Postfix refuses a privileged mail_owner. So must we, because zextras can set that parameter.
	if !found || owner.UID == "0" {
		return client
	}
	client.owner = owner
	if host.Plugin == nil {
		return client
	}

	// The command refuses to run without root, and refuses a postmap that another user could have replaced.
	client.runAsOwner = host.Plugin(mailOwner)
	if _, err := client.runAsOwner(ctx, postmapPath, "-q", nonexistentDomain, "static:found"); err == nil {
		client.runPostmap = client.runAsOwner
	}
	return client
}

// findClosedTables returns the paths that keep Postfix's user from reading tables, and whether a test as that user has
// confirmed one of them. The test is needed because an access control list may grant what the mode denies.
func (c tableClient) findClosedTables(ctx context.Context, tables []string) (paths []closedPath, confirmed bool) {
	for _, table := range tables {
		file, isProxied := strings.CutPrefix(table, proxiedLDAPPrefix)
		if !isProxied || c.owner.UID == "" {
			continue
		}
		closed, isClosed := findClosedPath(c.host, c.owner, file)
		if !isClosed || slices.Contains(paths, closed) {
			continue
		}

		if c.runAsOwner != nil {
			_, err := c.runAsOwner(ctx, "test", "-r", file)
			if err == nil {
				continue
			}
			confirmed = confirmed || errors.As(err, new(*checks.ExitError))
		}
		paths = append(paths, closed)
	}
	return paths, confirmed
}

// findClosedPath returns the file, or the directory above it, whose owner and mode keep the user out.
func findClosedPath(host checks.Host, user localuser.User, file string) (closed closedPath, found bool) {
	barrier, found := user.FindBarrier(host.Files, file)
	if !found {
		return closedPath{}, false
	}

	return closedPath{
		Path:        barrier.Path,
		IsDirectory: barrier.Mode.IsDir(),
		Owner:       cmp.Or(localuser.Name(host, barrier.UID), barrier.UID),
		Group:       cmp.Or(localuser.GroupName(host, barrier.GID), barrier.GID),
		Mode:        fmt.Sprintf("%04o", barrier.Mode.Perm()),
		Target:      permissions.ObserveBehind(host.Files, barrier.Path, file),
	}, true
}

// errOnlyRootReadsTable means that a table was not queried, because postmap never runs as root.
var errOnlyRootReadsTable = errors.New("the user zextras cannot read a Postfix table")

// query reports whether a table has the key.
func (c tableClient) query(ctx context.Context, key, table string) (found bool, err error) {
	if strings.HasPrefix(table, proxiedLDAPPrefix) {
		return queryTable(ctx, c.runPostmap, key, table)
	}

	_, file, _ := strings.Cut(table, ":")
	if zextras, exists := localuser.Find(c.host, "zextras"); exists {
		if _, isClosed := zextras.FindBarrier(c.host.Files, file); isClosed {
			return false, errOnlyRootReadsTable
		}
	}
	return queryTable(ctx, c.host.Zextras, key, table)
}

// lookUpRecipient records in data what each parameter returns for the recipient's domain or account.
func (c tableClient) lookUpRecipient(
	ctx context.Context, parameters map[string]string, recipient knownRecipient, data *ldapLookupData,
) {
	for _, lookup := range []struct{ parameter, key string }{
		{domainsParameter, recipient.domain},
		{mailboxesParameter, recipient.account},
		{transportParameter, recipient.account},
	} {
		// Without a table of mailboxes, Postfix accepts every recipient in its domains.
		if lookup.key == "" || lookup.parameter == mailboxesParameter && parameters[mailboxesParameter] == "" {
			continue
		}

		found, isCertain, err := c.searchList(ctx, lookup.key, splitPostfixList(parameters[lookup.parameter]))
		switch {
		case errors.Is(err, errQueryFailed):
			data.FailedIn = append(data.FailedIn, lookup.parameter)
		case err != nil:
			// postmap may repeat the key, which must not be shown.
			data.LookupErr = checks.ClassifyError(err)
			data.LookupErr.Words = delivery.RemoveAddresses(data.LookupErr.Words)
		case found:
			data.FoundIn = append(data.FoundIn, lookup.parameter)
		case isCertain:
			data.MissingFrom = append(data.MissingFrom, lookup.parameter)
		}
	}
}

// lacksOwner reports whether Postfix would refuse the account its own address after a login. A round trip cannot show that,
// because Carbonio permits mynetworks first.
func (c tableClient) lacksOwner(ctx context.Context, parameters map[string]string, account string) bool {
	isNeeded := slices.ContainsFunc(restrictionParameters, func(name string) bool { return ownerRestrictionPattern.MatchString(parameters[name]) })
	tables := splitPostfixList(parameters[ownersParameter])

	// Postfix ignores the restrictions without a table, and one of another kind may list only the real users.
	if account == "" || !isNeeded || len(tables) != 1 || !strings.HasPrefix(tables[0], proxiedLDAPPrefix) {
		return false
	}

	owners, _, err := lookUpInTable(ctx, c.runPostmap, account, tables[0])
	return err == nil && !slices.Contains(splitPostfixList(strings.ToLower(owners)), strings.ToLower(account))
}

// searchList reports whether a list of names and tables has the key. If not, the answer is certain only if every entry
// could be searched. A plain file, such as /etc/postfix/domains, is not searched, and neither is a table that only root
// may read. Like Postfix, the search ends at a table that returns an error.
func (c tableClient) searchList(ctx context.Context, key string, entries []string) (found, isCertain bool, err error) {
	isCertain = xslices.All(entries, func(entry string) bool { return !strings.HasPrefix(entry, "/") })

	var firstErr error
	for _, entry := range entries {
		found, err = strings.EqualFold(entry, key), nil
		if strings.Contains(entry, ":") {
			found, err = c.query(ctx, key, entry)
		}

		switch {
		case found:
			return true, true, nil
		case errors.Is(err, errQueryFailed):
			return false, false, err
		case errors.Is(err, errOnlyRootReadsTable):
			isCertain = false
		default:
			firstErr = cmp.Or(firstErr, err)
		}
	}
	return false, isCertain, firstErr
}
