package aclmodel

import "testing"

func TestAllow(t *testing.T) {
	exact := func(name string, l Level) Rule { return Rule{"key", name, false, l} }
	prefix := func(name string, l Level) Rule { return Rule{"key", name, true, l} }
	for _, c := range []struct {
		rules           Rules
		level           Level
		byDefault, want bool
	}{
		{Rules{exact("a", Deny), {"service", "ab", false, Deny}}, Write, true, true},
		{Rules{prefix("abc", Write)}, Read, false, false},
		{Rules{prefix("", Write)}, Read, false, true},
		{Rules{prefix("", Read)}, Write, true, false},
		{Rules{prefix("a", Read), prefix("", Deny)}, Read, false, true},
		{Rules{prefix("ab", Deny), exact("ab", Write)}, Write, false, true},
		{Rules{exact("ab", Write), exact("ab", Read)}, Write, false, true},
		{Rules{exact("ab", Write), exact("ab", Deny)}, Read, true, false},
	} {
		permission := Permission{Resource: "key", Name: "ab", Level: c.level}
		if got := c.rules.Allow(permission, c.byDefault); got != c.want {
			t.Errorf("%v: Allow(%v, %t) = %t, want %t", c.rules, permission, c.byDefault, got, c.want)
		}
	}
}

func TestAllowTreesAndUnnamedResources(t *testing.T) {
	tree := Permission{Resource: "key", Name: "a", Level: Write, Tree: true}
	all := Rule{"key", "", true, Write}
	for _, c := range []struct {
		rules           Rules
		permission      Permission
		byDefault, want bool
	}{
		{Rules{all, {"key", "b", true, Deny}}, tree, false, true},
		{Rules{all, {"key", "ab", false, List}}, tree, false, false},
		{Rules{all, {"key", "ab", false, Write}, {"key", "ab", true, Read}}, tree, false, false},
		{Rules{{"key", "a", false, Write}}, tree, false, false},
		{nil, Permission{Resource: "acl"}, true, false},
		{Rules{{Resource: "operator"}}, Permission{Resource: "mesh"}, false, true},
		{Rules{{Resource: "operator"}, {Resource: "mesh", Level: Deny}}, Permission{Resource: "mesh"}, true, false},
	} {
		if got := c.rules.Allow(c.permission, c.byDefault); got != c.want {
			t.Errorf("%v: Allow(%#v, %t) = %t, want %t", c.rules, c.permission, c.byDefault, got, c.want)
		}
	}
}

func TestCheck(t *testing.T) {
	mayRead := func(key string) Rules { return Rules{{"key", key, false, Read}} }
	read := func(keys ...string) (all []Decision) {
		for _, key := range keys {
			all = append(all, Decision{Permission{Resource: "key", Name: key}, true})
		}
		return all
	}
	h := History{Versions: []Version{
		{Exists: true, Rules: mayRead("a"), Called: 10, Acknowledged: 15, Index: 1},
		{Exists: true, Rules: mayRead("b"), Called: 20, Acknowledged: 25, Index: 2},
		{Exists: true, Rules: mayRead("c"), Called: 30},
		{Called: 40, Acknowledged: 45},
	}}
	for name, c := range map[string]struct {
		Response
		want Verdict
	}{
		"old rules during a change":     {Response{Decisions: read("a"), Cutoff: 24, Return: 26}, Explained},
		"new rules during a change":     {Response{Decisions: read("b"), Cutoff: 19, Return: 21}, Explained},
		"a mix of both":                 {Response{Decisions: read("a", "b"), Cutoff: 19, Return: 26}, WrongPermissions},
		"new rules too early":           {Response{Decisions: read("b"), Return: 19}, WrongPermissions},
		"old rules too late":            {Response{Decisions: read("a"), Cutoff: 26, Return: 27}, Outdated},
		"old rules with newer data":     {Response{Decisions: read("a"), Index: 3, Return: 22}, Outdated},
		"unacknowledged and lost":       {Response{Decisions: read("b"), Cutoff: 38, Return: 39}, Explained},
		"unacknowledged but applied":    {Response{Decisions: read("c"), Cutoff: 38, Return: 39}, Explained},
		"accepted after the deletion":   {Response{Cutoff: 46, Return: 47}, Outdated},
		"not found after the creation":  {Response{NotFound: true, Cutoff: 16, Return: 17}, Missing},
		"not found during the deletion": {Response{NotFound: true, Cutoff: 39, Return: 41}, Explained},
	} {
		if got, _ := h.Check(c.Response); got != c.want {
			t.Errorf("%s: Check(%+v) = %d, want %d", name, c.Response, got, c.want)
		}
	}
}
