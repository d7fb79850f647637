package replica

import (
	"testing"

	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
)

// Whether a promotion is possible depends on the findings that other modules made from the same node.
func TestPromotable(t *testing.T) {
	here := checks.Inferred(mbox2)
	elsewhere := checks.Inferred(mbox1)
	kafka := &checks.Check{ID: "kafka.tolerance", Clusters: true}
	storageCheck := &checks.Check{ID: checks.S3CarbonioID}
	members := []string{"svc1", "svc2", "svc3"}

	kafkaWith := func(n int, unknown ...string) checks.Cluster {
		return checks.Cluster{
			Check:   kafka,
			Vantage: mbox2,
			Service: "Kafka",
			Needs:   2,
			Members: members,
			Able:    members[:n],
			Unseen:  unknown,
		}
	}

	accountsPass := accountReplicasCheck.Pass(here, mbox1, "each has a replica")

	tests := map[string]struct {
		cluster checks.Cluster
		others  []checks.Finding
		want    string
	}{
		"everything works": {
			cluster: kafkaWith(2),
			others: []checks.Finding{
				accountsPass,
				licenceCheck.Pass(here, "licence", ""),
				storageCheck.Pass(here, "b", ""),
				replicationServiceCheck.Fail(here, mbox1, "it is down"),
				licenceCheck.Fail(elsewhere, "licence", ""),
			},
			want: "pass replica.promotable [mbox1.example.com] from \"mbox2.example.com\"\n" +
				"  the accounts on mbox1.example.com can be promoted, and each has a replica\n" +
				"  works: Kafka\n",
		},
		"no Kafka": {
			cluster: kafkaWith(1),
			others:  []checks.Finding{accountsPass, kafka.Fail(here, "kafka", "stopped")},
			want: "STOPPED fail replica.promotable [mbox1.example.com] from \"mbox2.example.com\"\n" +
				"  the accounts on mbox1.example.com cannot be promoted during the Kafka outage\n" +
				"  needs: kafka.tolerance kafka\n",
		},
		"Kafka's state is unknown": {
			cluster: kafkaWith(1, "svc3"),
			others:  []checks.Finding{accountsPass},
			want: "unknown replica.promotable [mbox1.example.com] from \"mbox2.example.com\"\n" +
				"  it is unknown whether the accounts on mbox1.example.com can be promoted, because some prerequisites were not checked\n" +
				"  not seen: Kafka\n",
		},
		"the service here is stopped": {
			cluster: kafkaWith(3),
			others:  []checks.Finding{accountsPass, replicationServiceCheck.Fail(here, mbox2, "stopped")},
			want: "fail replica.promotable [mbox1.example.com] from \"mbox2.example.com\"\n" +
				"  the accounts on mbox1.example.com cannot be promoted now because a prerequisite check failed\n" +
				"  needs: replica.service mbox2.example.com\n",
		},
		"an account is cut off": {
			cluster: kafkaWith(3),
			others:  []checks.Finding{accountReplicasCheck.Fail(here, mbox1, "1 of 9")},
			want: "fail replica.promotable [mbox1.example.com] from \"mbox2.example.com\"\n" +
				"  some accounts cannot be promoted now because 1 of 9\n" +
				"  needs: replica.accounts mbox1.example.com\n",
		},
		"not replicated": {
			cluster: kafkaWith(3),
			others:  []checks.Finding{accountReplicasCheck.Skip(here, "", "no brokers")},
			want:    "",
		},
	}

	for name, test := range tests {
		got := concludePromotability(checks.Scope{}, test.others,
			[]checks.Cluster{test.cluster, {Service: "ZooKeeper", Members: members, Needs: 2}})
		require.Equal(t, test.want, checkstest.RenderFindings(got), name)
	}
}

func TestPromotionPrerequisites(t *testing.T) {
	here := checks.Inferred(mbox2)
	storageCheck := &checks.Check{ID: checks.S3CarbonioID}
	accountsPass := accountReplicasCheck.Pass(here, mbox1, "each has a replica")

	stoppedKafka := func(vantage string, members ...string) []checks.Cluster {
		return []checks.Cluster{{Vantage: vantage, Service: "Kafka", Members: members, Needs: 1}}
	}

	tests := map[string]struct {
		findings []checks.Finding
		clusters []checks.Cluster
		want     checks.Status
	}{
		"the licence has failed": {
			findings: []checks.Finding{accountsPass, licenceCheck.Fail(here, "licence", "")},
			want:     checks.Fail,
		},
		"the object storage has failed": {
			findings: []checks.Finding{accountsPass, storageCheck.Fail(here, "bucket", "")},
			want:     checks.Fail,
		},
		"the accounts are unknown": {
			findings: []checks.Finding{accountReplicasCheck.Unknown(here, mbox1, "")},
			want:     checks.Unknown,
		},
		"Kafka is down for the platform": {
			findings: []checks.Finding{accountsPass},
			clusters: stoppedKafka("", "svc1"),
			want:     checks.Fail,
		},
		"Kafka is down from another node": {
			findings: []checks.Finding{accountsPass},
			clusters: stoppedKafka(mbox1, "svc1"),
			want:     checks.Pass,
		},
		"Kafka has no known members": {
			findings: []checks.Finding{accountsPass},
			clusters: stoppedKafka(mbox2),
			want:     checks.Pass,
		},
	}

	for name, test := range tests {
		got := concludePromotability(checks.Scope{}, test.findings, test.clusters)
		require.Len(t, got, 1, name)
		require.Equal(t, test.want, got[0].Status, name)
	}
}
