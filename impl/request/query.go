package request

import "tribune/impl/api"

// QueryApply creates, changes or deletes a prepared query.
func QueryApply() Method[api.QueryApplyRequest, api.QueryApplyResponse] {
	return Method[api.QueryApplyRequest, api.QueryApplyResponse]{
		Name: api.MethodQueryApply, Kind: Write,
	}
}

// QueryRead lists prepared queries, or returns the one with the request's ID. An unknown ID is an error of kind
// fault.NotFound.
func QueryRead() Method[api.QueryRequest, api.List[api.PreparedQuery]] {
	return Method[api.QueryRequest, api.List[api.PreparedQuery]]{
		Name: api.MethodQueryRead, Kind: BlockingRead,
	}
}

// QueryExecute returns the instances that match a prepared query.
func QueryExecute() Method[api.QueryExecuteRequest, api.QueryExecuteResponse] {
	return Method[api.QueryExecuteRequest, api.QueryExecuteResponse]{
		Name: api.MethodQueryExecute, Kind: Read,
	}
}

// QueryExplain returns the prepared query that a name or ID resolves to.
func QueryExplain() Method[api.QueryExecuteRequest, api.QueryExplainResponse] {
	return Method[api.QueryExecuteRequest, api.QueryExplainResponse]{
		Name: api.MethodQueryExplain, Kind: Read,
	}
}
