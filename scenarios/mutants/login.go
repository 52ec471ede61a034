package mutants

// loginMutants returns bugs of auth methods and logins.
func loginMutants() []Mutant {
	const area, scenario = "login", "login.yaml"
	const jwtauth, aclstate = "acl/jwtauth/", "fsm/aclstate/"
	return fromEdits([]edit{
		{
			"audience-not-checked", area, scenario,
			"a method with a single bound audience accepts JWTs for any audience",
			jwtauth + "claims.go", "case len(c.BoundAudiences) > 0 &&", "case len(c.BoundAudiences) > 1 &&",
		},
		{
			"algorithm-not-enforced", area, scenario,
			"a method accepts algorithms that its JWTSupportedAlgs does not list",
			jwtauth + "config.go", "	if c.algorithms == nil {\n", "	if len(c.algorithms) < len(asymmetric) {\n",
		},
		{
			"leeway-counted-twice", area, scenario,
			"a JWT is accepted for a minute longer than the tolerance for clock skew allows",
			jwtauth + "claims.go", "leeway(c.ClockSkewLeeway, defaultClockSkew)", "2*leeway(c.ClockSkewLeeway, defaultClockSkew)",
		},
		{
			"selector-ignored-for-policies", area, scenario,
			"a binding rule grants its policy to logins that its selector does not select",
			aclstate + "login.go", "if !rule.Selects(claims) {", "if !rule.Selects(claims) && rule.BindType != api.ACLBindPolicy {",
		},
		{
			"empty-claim-is-a-group", area, scenario,
			"an empty string in a list claim counts as an element, so its JWT gets what the members of a group get",
			jwtauth + "claims.go", `if text != "" {`, "if ok {",
		},
		{
			"id-token-without-expiry", area, scenario,
			"a method with OIDC discovery accepts a JWT without exp",
			jwtauth + "claims.go", `case c.OIDCDiscoveryURL == "":`, `case c.OIDCDiscoveryURL == "" || claims.Expiry == nil:`,
		},
		{
			"id-token-not-valid-yet", area, scenario,
			"a method with OIDC discovery refuses a JWT that has only exp, until shortly before it expires",
			jwtauth + "claims.go", "claims.IssuedAt = nil", "c.completePeriod(&claims)",
		},
		{
			"login-wakes-all-watchers", area, scenario,
			"all lists of ACL objects share one index, so each login ends the blocking queries on them",
			aclstate + "indexes.go", "return tx.Watch(ws, names...)", "return tx.Watch(ws, append(names, changeIndex)...)",
		},
		{
			"local-login-replicated", area, "login-secondary.yaml",
			"each local login makes the primary datacenter send the hashes of all global tokens to the others",
			aclstate + "batch.go", "RoleList, GlobalTokenList}", "RoleList, TokenList}",
		},
		{
			"withdrawn-key-kept", area, scenario,
			"a server fetches keys only for a JWT with an unknown key, so a withdrawn key goes on working",
			jwtauth + "verifier.go", "time.Since(m.last.started) >= refreshInterval", "time.Since(m.last.started) >= maxKeyAge",
		},
		{
			"keys-lost-in-an-outage", area, scenario,
			"a failed fetch discards the keys that a server has",
			jwtauth + "verifier.go", "		if f.err == nil {\n			m.good = f\n		}\n", "		m.good = f\n",
		},
		{
			"token-outlives-logout", area, scenario,
			"a logout is acknowledged before the token is deleted",
			"server/aclserver/login.go", "	index, _, err := s.config.Commit(ctx, nil, fsm.ACLType, &deletion)\n",
			"	go s.config.Commit(context.WithoutCancel(ctx), nil, fsm.ACLType, &deletion)\n" +
				"	index, err := uint64(0), error(nil)\n",
		},
		{
			"token-outlives-method", area, scenario,
			"the deletion of an auth method leaves its local tokens",
			aclstate + "methods.go", "(t.Local || !keepGlobal)", "!t.Local && !keepGlobal",
		},
		{
			"login-overtaken-by-deletion", area, scenario,
			"the state machine creates the token of a login whose auth method has just been deleted",
			aclstate + "login.go", "if !isCurrent(tx, t.AuthMethod, l.MethodIndex) {", "if l.MethodIndex == 0 {",
		},
	})
}
