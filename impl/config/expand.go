package config

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"regexp"
	"slices"
	"strings"
	"time"

	"tribune/impl/base/system"
)

// Expand replaces address templates by the machine's current addresses, resolves the host names of
// recursors, and validates the result. A template may expand to several list items. If the name of a
// recursor does not resolve, the recursor is skipped with a warning: the agent must start regardless,
// since other hosts may depend on its DNS server. For invalid settings in c.WAN, see expandWAN.
func (c *Config) Expand() error {
	var errs []error
	for _, a := range c.addresses() {
		words, err := c.expand(a.key, *a.target)
		errs = append(errs, err)
		*a.target = strings.Join(words, " ")
	}
	c.warnOfLoopback() // while retry_join still has its templates
	for _, list := range []struct {
		key    string
		items  *[]string
		expand func(key, item string) ([]string, error)
	}{{"retry_join", &c.Join.Retry, c.expandJoin}, {"recursors", &c.DNS.Recursors, c.expand}} {
		var all []string // not in place: another configuration may share the items
		for _, item := range *list.items {
			words, err := list.expand(list.key, item)
			errs = append(errs, err)
			all = append(all, words...)
		}
		*list.items = all
	}
	if err := errors.Join(errs...); err != nil {
		return err
	}
	c.resolveRecursors()
	c.expandSANs()
	c.expandWAN()
	c.bindStandalone() // only now, since a template may yield a loopback address, or none
	return errors.Join(c.validateAddresses(), c.validateDNS())
}

// expand returns the words of a template's result, or text unchanged if it is not a template. A template that
// finds no address leaves its setting or item empty, with a warning; only bind_addr needs one.
func (c *Config) expand(key, text string) ([]string, error) {
	if !isTemplate(text) {
		return []string{text}, nil
	}
	expanded, err := system.Expand(text)
	if err != nil {
		return nil, fmt.Errorf("%s: template %q: %w", key, text, err)
	}
	words := slices.DeleteFunc(strings.Fields(expanded), func(word string) bool {
		host, _, err := net.SplitHostPort(word)
		return word == "[]" || err == nil && host == "" // only the text around the template is left
	})
	if len(words) == 0 {
		problem := fmt.Sprintf("%s: this host has no address for the template %q", key, text)
		if key == "bind_addr" {
			return nil, errors.New(problem)
		}
		c.Warnings = append(c.Warnings, problem+"; the entry is skipped")
	}
	return words, nil
}

func isTemplate(text string) bool { return strings.Contains(text, "{{") }

const lookupTimeout = 5 * time.Second

// resolveRecursors replaces the host names of recursors by addresses.
func (c *Config) resolveRecursors() {
	var all []string
	for _, r := range c.DNS.Recursors {
		if !isHostName(r) {
			all = append(all, r)
			continue
		}
		name, port, err := net.SplitHostPort(r)
		if err != nil {
			name, port = r, "53"
		}
		ctx, cancel := context.WithTimeout(context.Background(), lookupTimeout)
		found, err := system.LookupHost(ctx, name)
		cancel()
		if err != nil {
			c.Warnings = append(c.Warnings, fmt.Sprintf("recursors: %q is skipped until the next reload: %v", r, err))
		}
		for _, ip := range found {
			all = append(all, net.JoinHostPort(ip, port))
		}
	}
	c.DNS.Recursors = all
}

// isHostName reports whether text is a host name, with or without a port: its last label has a letter,
// and it is not an IP address.
func isHostName(text string) bool {
	if _, err := netip.ParseAddr(text); err == nil {
		return false
	}
	return regexp.MustCompile(`^([\w-]+\.)*[\w-]*[A-Za-z][\w-]*\.?(:\d+)?$`).MatchString(text)
}
