package replica

import (
	"testing"

	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
)

// Whether a promotion is possible depends on the findings that other modules made from the same node.
func TestPromotable(t *testing.T) {
	here, elsewhere := checks.Inferred(mbox2), checks.Inferred(mbox1)
	kafka := &checks.Check{ID: "kafka.tolerance", Clusters: true}
	store := &checks.Check{ID: checks.S3CarbonioID}
	three := []string{"svc1", "svc2", "svc3"}
	able := func(n int, unseen ...string) checks.Cluster {
		return checks.Cluster{Check: kafka, Vantage: mbox2, Service: "Kafka", Needs: 2, Members: three, Able: three[:n], Unseen: unseen}
	}
	accountsPass := accountsCheck.Pass(here, mbox1, "each has a replica")

	for name, c := range map[string]struct {
		cluster checks.Cluster
		others  []checks.Finding
		want    string
	}{
		"all works": {
			able(2),
			[]checks.Finding{accountsPass, licenceCheck.Pass(here, "licence", ""), store.Pass(here, "b", ""), serviceCheck.Fail(here, mbox1, "it is down"), licenceCheck.Fail(elsewhere, "licence", "")},
			"pass replica.promotable [mbox1.example.com] from \"mbox2.example.com\"\n  the accounts of mbox1.example.com can be promoted: each has a replica\n  works: Kafka\n",
		},
		"no Kafka": {
			able(1),
			[]checks.Finding{accountsPass, kafka.Fail(here, "kafka", "stopped")},
			"STOPPED fail replica.promotable [mbox1.example.com] from \"mbox2.example.com\"\n  no account of mbox1.example.com can be promoted now: stopped: Kafka\n  needs: kafka.tolerance kafka\n",
		},
		"Kafka unseen": {
			able(1, "svc3"),
			[]checks.Finding{accountsPass},
			"unknown replica.promotable [mbox1.example.com] from \"mbox2.example.com\"\n  could not check whether the accounts of mbox1.example.com can be promoted: some prerequisites were not checked\n  not seen: Kafka\n",
		},
		"the service here is stopped": {
			able(3),
			[]checks.Finding{accountsPass, serviceCheck.Fail(here, mbox2, "stopped")},
			"fail replica.promotable [mbox1.example.com] from \"mbox2.example.com\"\n  no account of mbox1.example.com can be promoted now: a prerequisite has failed\n  needs: replica.service mbox2.example.com\n",
		},
		"an account is cut off": {
			able(3),
			[]checks.Finding{accountsCheck.Fail(here, mbox1, "1 of 9")},
			"fail replica.promotable [mbox1.example.com] from \"mbox2.example.com\"\n  the accounts of mbox1.example.com cannot all be promoted now: 1 of 9\n  needs: replica.accounts mbox1.example.com\n",
		},
		"not replicated": {able(3), []checks.Finding{accountsCheck.Skip(here, "", "no brokers")}, ""},
	} {
		got := conclude(checks.Scope{}, c.others, []checks.Cluster{c.cluster, {Service: "ZooKeeper", Members: three, Needs: 2}})
		require.Equal(t, c.want, checkstest.RenderFindings(got), name)
	}
}

func TestPromotionPrerequisites(t *testing.T) {
	here := checks.Inferred(mbox2)
	storageCheck := &checks.Check{ID: checks.S3CarbonioID}
	accountsPass := accountsCheck.Pass(here, mbox1, "each has a replica")
	stoppedKafka := func(vantage string, members ...string) []checks.Cluster {
		return []checks.Cluster{{Vantage: vantage, Service: "Kafka", Members: members, Needs: 1}}
	}

	for name, c := range map[string]struct {
		findings []checks.Finding
		clusters []checks.Cluster
		want     checks.Status
	}{
		"the licence has failed":          {[]checks.Finding{accountsPass, licenceCheck.Fail(here, "licence", "")}, nil, checks.Fail},
		"the object storage has failed":   {[]checks.Finding{accountsPass, storageCheck.Fail(here, "bucket", "")}, nil, checks.Fail},
		"the accounts are unknown":        {[]checks.Finding{accountsCheck.Unknown(here, mbox1, "")}, nil, checks.Unknown},
		"Kafka is down for the platform":  {[]checks.Finding{accountsPass}, stoppedKafka("", "svc1"), checks.Fail},
		"Kafka is down from another node": {[]checks.Finding{accountsPass}, stoppedKafka(mbox1, "svc1"), checks.Pass},
		"Kafka has no known members":      {[]checks.Finding{accountsPass}, stoppedKafka(mbox2), checks.Pass},
	} {
		got := conclude(checks.Scope{}, c.findings, c.clusters)
		require.Len(t, got, 1, name)
		require.Equal(t, c.want, got[0].Status, name)
	}
}
