package postgres

import (
	"context"
	"io"
	"io/fs"
	"net"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/platform"
)

func TestOnlyANewServiceIsOfferedTheBootstrap(t *testing.T) {
	const files, tasks, node = "carbonio-files-db", "carbonio-tasks-db", "mail.example.com"
	stored := func(name string) bootstrapRecord { return bootstrapRecord{Database: name} }
	absent, unknown := bootstrapRecord{IsAbsent: true}, bootstrapRecord{}

	tests := map[string]struct {
		databases     []string
		records       bootstrapsData
		want          checks.Status
		wantBootstrap bool
	}{
		"complete":                   {[]string{files, tasks}, bootstrapsData{files: stored(files), tasks: stored(tasks)}, checks.Pass, false},
		"another name":               {[]string{files, "todo"}, bootstrapsData{files: stored(files), tasks: stored("todo")}, checks.Pass, false},
		"connector without service":  {[]string{files}, bootstrapsData{"carbonio-ws-collaboration-db": stored("chats")}, checks.Pass, false},
		"new service":                {[]string{files}, bootstrapsData{files: stored(files), tasks: absent}, checks.Warn, true},
		"Consul is down":             {[]string{files}, bootstrapsData{files: stored(files), tasks: unknown}, checks.Warn, false},
		"Consul was set up again":    {[]string{files}, bootstrapsData{files: absent, tasks: absent}, checks.Warn, false},
		"everything is empty":        {nil, bootstrapsData{files: absent, tasks: absent}, checks.Fail, false},
		"one database is gone":       {[]string{files}, bootstrapsData{files: stored(files), tasks: stored(tasks)}, checks.Fail, false},
		"only the administrator's":   {[]string{"carbonio_adm"}, bootstrapsData{files: stored(files)}, checks.Fail, false},
		"new service, empty cluster": {[]string{"carbonio_adm"}, bootstrapsData{files: stored(files), tasks: absent}, checks.Fail, false},
	}

	scope := checkstest.Scope(checkstest.Node(node, "10.0.0.1", platform.ComponentDatabase, platform.ComponentFiles, platform.ComponentTasks))
	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			session := sqlSessionData{Version: 160004, MaxConnections: 100}
			for _, database := range test.databases {
				session.Databases = append(session.Databases, databaseOwnership{Name: database, Owner: database})
			}

			observations := checks.NewObservations([]checks.Observation{
				newObservation(t, node, loginProbe.Kind, node, session),
				newObservation(t, node, bootstrapsProbe.Kind, node, test.records),
			})
			findings, _ := judgePostgres(scope, observations)

			finding := findings[slices.IndexFunc(findings, func(f checks.Finding) bool { return f.Check == databaseOwnersCheck })]
			assert.Equal(t, test.want, finding.Status, finding.Message)
			assert.Equal(t, test.wantBootstrap, strings.Contains(finding.Remedy.String(), "-db-bootstrap"), finding.Remedy)
		})
	}
}

// The statuses are those of Consul 1.13 for a missing key, and for a key that the token may not read.
func TestBootstrapRecordIsAbsentOnlyIfConsulSaysSo(t *testing.T) {
	tests := map[string]struct {
		underConnector, underService int
		want                         bootstrapRecord
	}{
		"under the service":   {http.StatusForbidden, http.StatusOK, bootstrapRecord{Database: "stored"}},
		"under the connector": {http.StatusOK, http.StatusNotFound, bootstrapRecord{Database: "stored"}},
		"absent":              {http.StatusForbidden, http.StatusNotFound, bootstrapRecord{IsAbsent: true}},
		"unknown token":       {http.StatusForbidden, http.StatusForbidden, bootstrapRecord{}},
		"leader lost":         {http.StatusNotFound, http.StatusInternalServerError, bootstrapRecord{}},
	}

	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			consul := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				assert.Equal(t, "of-the-connector", r.Header.Get("X-Consul-Token"))
				w.WriteHeader(map[string]int{
					"/v1/kv/carbonio-files-db/db-name": test.underConnector,
					"/v1/kv/carbonio-files/db-name":    test.underService,
				}[r.URL.Path])
				_, _ = io.WriteString(w, "stored")
			}))
			defer consul.Close()

			var registered []string
			host := checks.Host{
				Files:   checkstest.FakeFiles(map[string]string{"etc/carbonio/files-db/service-discover/token": "of-the-connector\n"}),
				Learned: func(secret string) { registered = append(registered, secret) },
				Network: checkstest.FakeNetwork{DialFunc: func(ctx context.Context, network, _ string) (net.Conn, error) {
					return (&net.Dialer{}).DialContext(ctx, network, consul.Listener.Addr().String())
				}},
			}

			data, err := observeBootstraps(t.Context(), host, parameterlessTarget{})
			require.NoError(t, err)
			assert.Equal(t, bootstrapsData{"carbonio-files-db": test.want}, data)
			assert.Equal(t, []string{"of-the-connector"}, registered)
		})
	}
}

func TestUnreadableTokenIsNotTakenForAMissingConnector(t *testing.T) {
	files := checkstest.FakeFiles(map[string]string{"etc/carbonio/files-db/service-discover/token": "of-the-connector\n"})
	host := checks.Host{Files: checkstest.DenyingFS{MapFS: files}, Network: checkstest.FakeNetwork{}}

	_, err := observeBootstraps(t.Context(), host, parameterlessTarget{})
	require.ErrorIs(t, err, fs.ErrPermission)
}

func TestOtherClusterIsNamed(t *testing.T) {
	tests := map[string]map[string]string{
		"a running PostgreSQL 15 cluster (port 5433, /srv/old)": {
			"etc/postgresql/15/main/postgresql.conf": "data_directory = '/srv/old'\nport = 5440\n",
			"srv/old/postmaster.pid":                 "71\n/srv/old\n1795309199\n5433\n",
			"proc/71/comm":                           "postgres\n",
			"etc/postgresql/16/main/postgresql.conf": "port = 5432\n",
			"var/lib/postgresql/16/main/PG_VERSION":  "16\n",
		},
		"a stopped PostgreSQL 12 cluster (port 5432, /var/lib/pgsql/12/data)": {
			"var/lib/pgsql/12/data/PG_VERSION":      "12\n",
			"var/lib/pgsql/12/data/postgresql.conf": "#port = 5432\n",
			"var/lib/pgsql/12/data/postmaster.pid":  "71\n/var/lib/pgsql/12/data\n1795309199\n5432\n",
			"proc/71/comm":                          "sshd\n",
			"var/lib/pgsql/16/data/PG_VERSION":      "16\n",
		},
		"a stopped PostgreSQL 16 cluster (port 5432, /var/lib/pgsql/16/data.old)": {
			"var/lib/pgsql/16/data.old/PG_VERSION":      "16\n",
			"var/lib/pgsql/16/data.old/postgresql.conf": "",
			"var/lib/pgsql/data/PG_VERSION":             "16\n",
			"var/lib/pgsql/data/postmaster.pid":         "71\n/var/lib/pgsql/data\n1795309199\n5432\n",
			"proc/71/comm":                              "postmaster\n",
		},
		"a stopped PostgreSQL 12 cluster (/var/lib/postgresql/12/main)": {
			"var/lib/postgresql/12/main/PG_VERSION":  "12\n",
			"etc/postgresql/16/main/postgresql.conf": "",
		},
	}

	for want, files := range tests {
		others := instancesData{Instances: listInstances(checks.Host{Files: checkstest.FakeFiles(files)})}.otherInstances(16)
		require.Len(t, others, 1, want)
		assert.Equal(t, want, others[0].describe())
	}
}

func FuzzListInstances(f *testing.F) {
	f.Add("data_directory = '/srv'\nport = 5433\n", "71\n/srv\n1\n5433\n")
	f.Fuzz(func(_ *testing.T, config, pidFile string) {
		listInstances(checks.Host{Files: checkstest.FakeFiles(map[string]string{
			"etc/postgresql/16/main/postgresql.conf": config,
			"srv/postmaster.pid":                     pidFile,
			"proc/71/comm":                           "postgres\n",
		})})
	})
}
