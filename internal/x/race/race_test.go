package race

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

var errRefused = errors.New("refused")

func ask(ctx context.Context, server string) (string, error) {
	switch server {
	case "silent":
		<-ctx.Done()
		return "", ctx.Err()
	case "refusing":
		return "", errRefused
	case "malformed":
		panic("index out of range")
	}
	return server, nil
}

func TestOnlyASilentServerCostsItsHeadStart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		start := time.Now()
		reply, errs := FirstSuccess(t.Context(), []string{"refusing", "silent", "good", "spare"}, time.Second, ask)

		require.Nil(t, errs)
		require.Equal(t, "good", reply)
		require.Equal(t, time.Second, time.Since(start))
	})
}

func TestErrorsAreInTheOrderOfTheServers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()

		_, errs := FirstSuccess(ctx, []string{"silent", "refusing", "malformed"}, time.Second, ask)
		require.Equal(t, []error{context.DeadlineExceeded, errRefused, errors.New("its reply is malformed")}, errs)
	})
}
