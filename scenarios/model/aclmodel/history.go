package aclmodel

import (
	"fmt"
	"slices"
	"time"
)

// A Version is the state of a token after one change. Changes take effect in order, but one that was
// not acknowledged may take effect late, or never.
type Version struct {
	Exists bool
	Rules  Rules

	Called       time.Duration // when the change was requested
	Acknowledged time.Duration // 0: never
	Index        uint64        // the change is in the log at or before this index; 0: unknown
}

func (v Version) String() string {
	state := "not acknowledged"
	if v.Acknowledged > 0 {
		state = fmt.Sprintf("acknowledged at %v", v.Acknowledged)
	}
	switch {
	case !v.Exists:
		return fmt.Sprintf("[no token, %s]", state)
	case v.Index == 0:
		return fmt.Sprintf("[%v, %s]", v.Rules, state)
	}
	return fmt.Sprintf("[%v, %s, index %d]", v.Rules, state, v.Index)
}

// A Decision is a permission that an agent has granted or refused.
type Decision struct {
	Permission Permission
	Allowed    bool
}

func (d Decision) String() string {
	if d.Allowed {
		return "allowed " + d.Permission.String()
	}
	return "denied " + d.Permission.String()
}

// A Response is what one request revealed about its token.
type Response struct {
	NotFound  bool       // the agent did not know the token
	Decisions []Decision // if the token was found; one version must explain all of them

	Cutoff time.Duration // the response must reflect the changes acknowledged before this time
	Index  uint64        // the response must reflect the changes up to this log index
	Return time.Duration // when the response arrived
}

// Verdict is the result of checking a response.
type Verdict int

// The verdicts.
const (
	Explained        Verdict = iota // a version that may have been in effect explains the response
	WrongPermissions                // no version requested by the time of the response explains it
	Outdated                        // only a version that had already been replaced explains the response
	Missing                         // the token was not found although it existed
)

// History holds the versions of a token, starting with its creation.
type History struct {
	DefaultAllow bool // the default policy, which decides if no rule applies
	Versions     []Version
}

// Check returns the verdict on a response, and the versions that may have been in effect for it.
func (h History) Check(r Response) (Verdict, []Version) {
	versions := []Version{{}} // before its creation the token does not exist
	oldest := 0
	for _, v := range h.Versions {
		if v.Called > r.Return {
			break
		}
		if v.Acknowledged != 0 && v.Acknowledged < r.Cutoff || v.Index != 0 && v.Index <= r.Index {
			oldest = len(versions)
		}
		versions = append(versions, v)
	}
	explains := func(v Version) bool {
		wrong := func(d Decision) bool { return v.Rules.Allow(d.Permission, h.DefaultAllow) != d.Allowed }
		return v.Exists != r.NotFound && !slices.ContainsFunc(r.Decisions, wrong)
	}
	switch possible := versions[oldest:]; {
	case slices.ContainsFunc(possible, explains):
		return Explained, possible
	case r.NotFound:
		return Missing, possible
	case slices.ContainsFunc(versions, explains):
		return Outdated, possible
	default:
		return WrongPermissions, possible
	}
}
