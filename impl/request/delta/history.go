package delta

import "slices"

// An earlier result of a query is still of use as the base of an agent that lags, or of a query with another token. But
// the more has changed since, the less its differences save, and the more memory it alone holds. So it is dropped once the
// later results have added maxTurnover times its size. That keeps many versions of a list with small changes, and two of
// a list whose items all change.
const maxTurnover = 2

// A version is a list that a query has returned.
type version struct {
	name   string
	credit int // bytes that later versions may still add
}

// versionSize is the size of a version with its name.
const versionSize = 64

// supersede records that l is the newest result of a query, and drops the earlier ones that are now too old. The query's
// key must include its token, since the results for two tokens are not versions of each other.
func supersede[T Item](s *store, query queryKey, l *list[T]) {
	key := slotKey{query: query, isHistory: true}
	history, _ := s.get(key).([]version)
	if slices.ContainsFunc(history, func(v version) bool { return v.name == l.name }) {
		return
	}
	kept := history[:0]
	for _, v := range history {
		v.credit -= l.ownSize
		if v.credit > 0 {
			kept = append(kept, v)
		} else {
			s.drop(slotKey{name: v.name})
		}
	}
	kept = append(kept, version{l.name, maxTurnover * l.size})
	s.put(key, kept, cap(kept)*versionSize)
}
