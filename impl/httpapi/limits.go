package httpapi

import (
	"cmp"

	"tribune/impl/api"
	"tribune/impl/base/fault"
	"tribune/impl/base/limit"
)

// Limits on a registration, beyond those on every body. Each check of a service has a copy of its tags, so the size
// of the catalog grows with their product. The servers do not enforce these limits, since agents must be able to
// sync what they accepted earlier.
const (
	maxChecks   = 1024
	maxTagBytes = 128 << 10 // all tags of a service
)

func checkServiceLimits(id, name string, tags []string) error {
	size := 0
	for _, tag := range tags {
		size += len(tag)
	}
	if size > maxTagBytes {
		return fault.New(fault.TooLarge, "the tags of service %.64q have %d bytes, more than the limit of %d", name, size,
			maxTagBytes)
	}
	return limit.Names("service name or ID", id, name)
}

func checkCheckCount(n int) error {
	if n > maxChecks {
		return fault.New(fault.TooLarge, "the registration has %d checks, more than the limit of %d", n, maxChecks)
	}
	return nil
}

func checkCheckID(id, name string) error { return limit.Names("check ID", cmp.Or(id, name)) }

// checkRegistrationLimits checks a registration in the catalog.
func checkRegistrationLimits(r api.RegisterRequest) error {
	err := cmp.Or(limit.Names("node name", r.Node), checkCheckCount(len(r.Checks)))
	if s := r.Service; s != nil {
		err = cmp.Or(err, checkServiceLimits(s.ID, s.Service, s.Tags))
	}
	if r.Check != nil {
		err = cmp.Or(err, checkCheckID(r.Check.CheckID, r.Check.Name))
	}
	for i := range r.Checks {
		err = cmp.Or(err, checkCheckID(r.Checks[i].CheckID, r.Checks[i].Name))
	}
	return err
}

// checkDefinitionLimits checks a registration of a service with this agent.
func checkDefinitionLimits(d api.ServiceDefinition) error {
	err := cmp.Or(checkServiceLimits(d.ID, d.Name, d.Tags), checkCheckCount(len(d.Checks)))
	for i := range d.Checks {
		err = cmp.Or(err, checkCheckID(d.Checks[i].CheckID, ""))
	}
	return err
}

// checkTxnOpLimits checks an operation on the catalog, in a transaction whose body has size bytes.
func checkTxnOpLimits(op api.TxnOp, size int) error {
	var r api.RegisterRequest
	var verb string
	switch {
	case op.Node != nil:
		verb, r.Node = op.Node.Verb, op.Node.Node.Node
	case op.Service != nil:
		verb, r.Service = op.Service.Verb, &op.Service.Service
	case op.Check != nil:
		verb, r.Check = op.Check.Verb, &op.Check.Check
	}
	switch {
	case verb != api.TxnSet && verb != api.TxnCAS:
		return nil
	case size > maxBody: // so that each entry fits a record of a snapshot
		return fault.New(fault.TooLarge, "a transaction that writes to the catalog is limited to %d bytes", maxBody)
	}
	return checkRegistrationLimits(r)
}
