package upgrade

import (
	"context"
	"encoding/json"

	"carbonio-check/checks"
	"carbonio-check/checks/carbonio"
)

// runningOperationsData counts the long-running Carbonio operations on a mailstore, such as backups and mailbox moves.
type runningOperationsData struct {
	Count int `json:"count"`
}

func observeRunningOperations(ctx context.Context, host checks.Host) (runningOperationsData, error) {
	var reply struct {
		OperationList []json.RawMessage `json:"operationList" carbonio:"required"`
	}
	if err := carbonio.RunJSON(ctx, host, &reply, "core", "getAllOperations"); err != nil {
		return runningOperationsData{}, err
	}
	return runningOperationsData{Count: len(reply.OperationList)}, nil
}

func judgeRunningOperations(result checks.LocalResult[runningOperationsData]) checks.Finding {
	node := result.Vantage
	data, hasData := result.Data()

	switch {
	case !hasData:
		return runningOperationsCheck.UnknownFromProbe(result, node).CausedBy(checks.AdvancedRef(node))
	case data.Count > 0:
		return runningOperationsCheck.Fail(result, node,
			"the upgrade would interrupt %s on %s", checks.CountOf(data.Count, "running operation"), node)
	}
	return runningOperationsCheck.Pass(result, node, "no Carbonio Advanced operation is running")
}
