package request

import "tribune/impl/api"

// ACLMethodApply creates, updates or deletes an auth method or a binding rule.
func ACLMethodApply() Method[api.ACLMethodRequest, api.ACLMethodResponse] {
	return Method[api.ACLMethodRequest, api.ACLMethodResponse]{Name: "ACL.MethodApply", Kind: Write}
}

// ACLAuthMethods lists auth methods.
func ACLAuthMethods() Method[api.ACLRequest, api.List[api.ACLAuthMethod]] {
	return Method[api.ACLRequest, api.List[api.ACLAuthMethod]]{Name: "ACL.AuthMethods", Kind: BlockingRead}
}

// ACLBindingRules lists binding rules.
func ACLBindingRules() Method[api.ACLRequest, api.List[api.ACLBindingRule]] {
	return Method[api.ACLRequest, api.List[api.ACLBindingRule]]{Name: "ACL.BindingRules", Kind: BlockingRead}
}

// ACLLogin exchanges a JWT for a token.
func ACLLogin() Method[api.ACLLoginRequest, api.ACLApplyResponse] {
	return Method[api.ACLLoginRequest, api.ACLApplyResponse]{Name: "ACL.Login", Kind: Write}
}

// ACLLogout deletes a token from a login.
func ACLLogout() Method[api.ACLLogoutRequest, api.ACLApplyResponse] {
	return Method[api.ACLLogoutRequest, api.ACLApplyResponse]{Name: "ACL.Logout", Kind: Write}
}
