package upgrade

import (
	"context"
	"encoding/json"
	"errors"

	"carbonio-check/checks"
	"carbonio-check/checks/carbonio"
)

// operationsData counts the long-running Carbonio operations on a mailstore, such as backups and mailbox moves.
type operationsData struct {
	Count int `json:"count"`
}

func observeOperations(ctx context.Context, host checks.Host) (operationsData, error) {
	// OperationList is a pointer, so that a missing list is not mistaken for an empty one.
	var reply struct{ OperationList *[]json.RawMessage }
	if err := carbonio.RunJSON(ctx, host, &reply, "core", "getAllOperations"); err != nil {
		return operationsData{}, err
	}

	if reply.OperationList == nil {
		return operationsData{}, errors.New("carbonio core getAllOperations lists no operations, not even none")
	}
	return operationsData{Count: len(*reply.OperationList)}, nil
}

func judgeOperations(result checks.LocalResult[operationsData]) checks.Finding {
	node := result.Vantage
	data, hasData := result.Data()

	switch {
	case !hasData:
		return operationsCheck.UnknownFromProbe(result, node)
	case data.Count > 0:
		return operationsCheck.Fail(result, node, "%s: the upgrade would interrupt running operations (%d)", node, data.Count)
	}
	return operationsCheck.Pass(result, node, "no operation is running")
}
