package fsm

import (
	"errors"
	"fmt"

	"tribune/impl/api"
	"tribune/impl/query"
	"tribune/impl/store"
)

func applyQuery(f *FSM, tx *store.Txn, index uint64, body []byte) any {
	var r api.QueryApplyRequest
	if err := f.decode(body, &r); err != nil {
		return fmt.Errorf("decode a query command: %w", err)
	}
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
