package ui

import (
	"errors"
	"fmt"
	"net/http"
	"strconv"
	"strings"

	"tribune/impl/acl"
	"tribune/impl/api"
	"tribune/impl/base/limit"
)

// The forms of tokens and roles have a textarea for each kind of identity. A line holds one identity, written as
// for the flags -service-identity and -node-identity of "tribune acl".

const (
	servicesField = "service-identities"
	nodesField    = "node-identities"
)

// identityTexts is the content of the two textareas.
type identityTexts struct{ Services, Nodes string }

func identityTextsOf(g api.ACLGrants) identityTexts {
	return identityTexts{
		Services: strings.Join(formatEach(g.ServiceIdentities, formatService), "\n"),
		Nodes:    strings.Join(formatEach(g.NodeIdentities, formatNode), "\n"),
	}
}

func formatEach[Item any](items []Item, format func(Item) string) []string {
	var texts []string
	for _, item := range items {
		texts = append(texts, format(item))
	}
	return texts
}

func formatService(s api.ACLServiceIdentity) string {
	if len(s.Datacenters) == 0 {
		return quoteUnusual(s.ServiceName)
	}
	return quoteUnusual(s.ServiceName) + ":" + strings.Join(formatEach(s.Datacenters, quoteUnusual), ",")
}

func formatNode(n api.ACLNodeIdentity) string {
	return quoteUnusual(n.NodeName) + ":" + quoteUnusual(n.Datacenter)
}

// quoteUnusual quotes a name that could be mistaken for several, or for none. The API stores any text as a datacenter.
func quoteUnusual(name string) string {
	if acl.ValidName(name) {
		return name
	}
	return strconv.QuoteToASCII(name)
}

// parseIdentities sets the editor's identities from the submitted texts. stored is what the object has so far.
func (e *aclEditor) parseIdentities(v *visit, stored api.ACLGrants) (err error) {
	// The form of an older agent lacks these fields, and saving it must not remove the identities.
	if !v.request.PostForm.Has(servicesField) {
		e.Identities.Services = identityTextsOf(stored).Services
	}
	if !v.request.PostForm.Has(nodesField) {
		e.Identities.Nodes = identityTextsOf(stored).Nodes
	}

	e.ServiceIdentities, err = parseLines(e.Identities.Services, stored.ServiceIdentities, formatService,
		func(line string) (api.ACLServiceIdentity, error) { return parseService(line, e.Local) })
	if err != nil {
		return errorf(http.StatusBadRequest, "Service identities, %v.", err)
	}
	e.NodeIdentities, err = parseLines(e.Identities.Nodes, stored.NodeIdentities, formatNode,
		func(line string) (api.ACLNodeIdentity, error) { return parseNode(line, v.Datacenter) })
	if err != nil {
		return errorf(http.StatusBadRequest, "Node identities, %v.", err)
	}
	return nil
}

// parseLines returns an identity for each line that is not blank. The line of a stored identity is not parsed, so
// that one which the form would refuse survives the editing of others.
func parseLines[Identity any](text string, stored []Identity, format func(Identity) string,
	parse func(line string) (Identity, error)) ([]Identity, error) {
	storedByLine := map[string]Identity{}
	for _, identity := range stored {
		storedByLine[format(identity)] = identity
	}
	var identities []Identity
	n := 0
	for line := range strings.Lines(text) {
		n++
		line = trimWord(line)
		if line == "" {
			continue
		}
		if len(identities) == limit.MaxItems {
			return nil, fmt.Errorf("line %d: the API accepts at most %s", n, number(limit.MaxItems))
		}
		identity, isStored := storedByLine[line]
		if !isStored {
			var err error
			if identity, err = parse(line); err != nil {
				return nil, fmt.Errorf("line %d: %w", n, err)
			}
		}
		identities = append(identities, identity)
	}
	return identities, nil
}

// parseService parses NAME or NAME:DC1,DC2.
func parseService(line string, localToken bool) (api.ACLServiceIdentity, error) {
	name, datacenters, limited := strings.Cut(line, ":")
	s := api.ACLServiceIdentity{ServiceName: trimWord(name)}
	if err := checkIdentityName(s.ServiceName); err != nil || !limited {
		return s, err
	}
	if localToken {
		return s, errors.New("a local token is valid in one datacenter only, so write the name of the service alone")
	}
	for datacenter := range strings.SplitSeq(datacenters, ",") {
		datacenter = trimWord(datacenter)
		if err := checkDatacenterName(datacenter); err != nil {
			return s, err
		}
		s.Datacenters = append(s.Datacenters, datacenter)
	}
	return s, nil
}

// parseNode parses NAME:DC, or NAME for a node of the default datacenter.
func parseNode(line, defaultDatacenter string) (api.ACLNodeIdentity, error) {
	name, datacenter, hasDatacenter := strings.Cut(line, ":")
	if !hasDatacenter {
		datacenter = defaultDatacenter
	}
	n := api.ACLNodeIdentity{NodeName: trimWord(name), Datacenter: trimWord(datacenter)}
	if err := checkIdentityName(n.NodeName); err != nil {
		return n, err
	}
	if strings.Contains(n.Datacenter, ",") {
		return n, errors.New("a node identity has one datacenter, so write a line for each")
	}
	return n, checkDatacenterName(n.Datacenter)
}

// checkIdentityName anticipates the API's check, whose error has status 500 and no line number.
func checkIdentityName(name string) error {
	if acl.ValidIdentityName(name) {
		return nil
	}
	return fmt.Errorf("%q is not a valid name. Write one on each line, with up to 256 lower-case letters, digits, "+
		"- and _, and a letter or digit at each end", clip(80, name))
}

// checkDatacenterName refuses a name that no datacenter can have. The API would store it, and the identity would
// grant nothing there.
func checkDatacenterName(name string) error {
	if acl.ValidName(name) && name == strings.ToLower(name) {
		return nil
	}
	return fmt.Errorf("%q is not a valid datacenter. Use lower-case letters, digits, - and _", clip(80, name))
}
