package acl

import (
	"strings"
	"testing"
)

func TestRepeatedArguments(t *testing.T) {
	for _, c := range []struct {
		source       string
		resource     Resource
		name         string
		want, legacy rule
	}{
		{"acl = \"write\"\nacl = \"read\"", ACL, "", rule{level: Read}, rule{level: Write}},
		{"operator = \"deny\"\nOperator = \"read\"", Operator, "", rule{level: Read}, rule{level: deny}},
		{"keyring = \"write\"\nkeyring = \"\"", Keyring, "", rule{}, rule{level: Write}},
		{`{"acl": "write", "acl": "read"}`, ACL, "", rule{level: Read}, rule{level: Write}},
		{`key "a" { policy = "write" policy = "list" }`, Key, "a", rule{level: List}, rule{level: Write}},
		{`key_prefix "" { policy = "read" policy = "write" }`, Key, "a", rule{level: Write}, rule{level: Write}},
		{`service "a" { policy = "read" intentions = "write" intentions = "read" }`, Service, "a", rule{Read, Read},
			rule{Read, Write}},
	} {
		rules, err := Parse(c.source)
		if err != nil {
			t.Fatalf("Parse(%q): %v", c.source, err)
		}
		got, legacy := ruleSet{rules}.match(c.resource, c.name), ruleSet{rules.Legacy()}.match(c.resource, c.name)
		if got != c.want || legacy != c.legacy || !rules.RepeatsArgument() {
			t.Errorf("Parse(%q) = %v, legacy %v, RepeatsArgument %t; want %v, %v, true", c.source, got, legacy,
				rules.RepeatsArgument(), c.want, c.legacy)
		}
	}
}

func TestRepeatedRuleIsNoRepeatedArgument(t *testing.T) {
	const source = `key "a" { policy = "write" } key "a" { policy = "read" }`
	rules, err := Parse(source)
	if err != nil {
		t.Fatal(err)
	}
	if got := rules.get(Key, exact, "a").level; got != Write || rules.RepeatsArgument() {
		t.Errorf("Parse(%q) = %v, RepeatsArgument %t; want write, false", source, got, rules.RepeatsArgument())
	}
}

func TestValidateNamesTheLine(t *testing.T) {
	mistakesInLine2 := []string{
		"acl = \"read\"\nkey \"a\" { policy = \"rw\" }\n",
		"acl = \"read\"\nkey \"a\" { policy = read }\n",
		"acl = \"read\"\nkey \"a\" { policy = “read” }\n",
		"acl = \"read\"\nkey \"a\" { policy \"read\" }\n",
		"acl = \"read\"\nkey \"a\" {\n",
		"acl = \"read\"\nkey \"a { policy = \"read\" }\n",
		"acl = \"read\"\noperator",
		"{\"acl\": \"read\"\n\"operator\": \"read\"\n}",
		"{\"acl\": \"read\",\n\"operator\": \"read\n}",
		"{\"acl\": \"read\",\n\"operators\": \"read\"\n}",
		"{\"acl\": \"read\",\n\"key\": {\"a\": {}}\n}",
		"{\"key\": {\"a\": {\n\"policy\": \"rw\"\n}}}",
	}
	for _, unix := range mistakesInLine2 {
		windows := "\ufeff" + strings.ReplaceAll(unix, "\n", "\r\n")
		for _, source := range []string{unix, windows} {
			if err := Validate(source); err == nil || !strings.Contains(err.Error(), ": line 2: ") {
				t.Errorf("Validate(%q) = %v, want an error in line 2", source, err)
			}
		}
	}
}

func TestRulesInUTF16WithoutMarkAreReadButNotAccepted(t *testing.T) {
	characters := strings.Split(`acl = "read"`, "")
	for _, source := range []string{
		strings.Join(characters, "\x00") + "\x00",
		"\x00" + strings.Join(characters, "\x00"),
	} {
		if got := mustCompile(t, false, source); !got.Allows(ACL, Read, "") {
			t.Errorf("the stored rules %q do not allow acl:read, want them to", source)
		}
		if err := Validate(source); err == nil {
			t.Errorf("Validate(%q) = nil, want an error", source)
		}
	}
}
