package checks_test

import (
	"context"
	"fmt"
	"testing"

	"carbonio-check/checks"
)

// accountData holds the fields that a probe of all mailboxes would keep for each.
type accountData struct {
	Name string `json:"name"`
	Host string `json:"host"`
	Size int64  `json:"size"`
}

type accountList struct {
	Accounts []accountData `json:"accounts"`
	// Cut is set if the list was truncated.
	Cut bool `json:"cut,omitempty"`
}

// BenchmarkLargeProbe measures the time and memory that it takes to carry 50,000 accounts from a probe to a judge.
func BenchmarkLargeProbe(b *testing.B) {
	const maxAccounts = 50_000
	probe := &checks.Probe[checks.NoParams, accountList]{
		Kind: "accounts",
		Targets: func(checks.Scope, checks.Host) ([]checks.Target[checks.NoParams], error) {
			return []checks.Target[checks.NoParams]{{Name: "accounts"}}, nil
		},
		Observe: func(context.Context, checks.Host, checks.Target[checks.NoParams]) (accountList, error) {
			list := accountList{Accounts: make([]accountData, 0, maxAccounts)}
			for i := range maxAccounts + 1 {
				if len(list.Accounts) == maxAccounts {
					list.Cut = true
					break
				}

				list.Accounts = append(list.Accounts, accountData{
					fmt.Sprintf("user%05d@example.com", i),
					"mbox1.example.com",
					int64(i) << 20,
				})
			}

			return list, nil
		},
	}

	b.ReportAllocs()

	size := 0
	for b.Loop() {
		plan, err := probe.Plan(checks.Scope{}, checks.Host{})
		if err != nil {
			b.Fatal(err)
		}

		data, err := plan[0].Observe(b.Context(), checks.Host{})
		if err != nil {
			b.Fatal(err)
		}

		size = len(data)
		for result := range probe.Results(checks.NewObservations([]checks.Observation{{Kind: "accounts", Data: data}})) {
			if list, ok := result.Data(); !ok || len(list.Accounts) != maxAccounts || !list.Cut {
				b.Fatal("some accounts did not reach the judge")
			}
		}
	}

	b.ReportMetric(float64(size), "bytes/file")
}
