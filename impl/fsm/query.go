package fsm

import (
	"errors"

	"tribune/impl/api"
	"tribune/impl/fsm/query"
	"tribune/impl/store"
)

func applyQuery(tx *store.Txn, index uint64, r api.QueryApplyRequest) error {
	var err error
	if r.Op != api.QueryDelete {
		err = checkSession(tx, r.Query.Session)
	}
	if err == nil {
		err = query.Apply(tx, index, r)
	}
	switch {
	case errors.Is(err, query.ErrUnknown):
		return err
	case err != nil:
		return applyFailed(err)
	}
	return nil
}
