package check

import (
	"errors"
	"net"
	"net/url"
	"regexp"
	"strings"
)

// The output of a check goes to the catalog, where every service identity can read it. So it must not repeat the
// credentials in the check's URL.

const hidden = "***"

var (
	// userInfo matches a URL up to the end of its user and password, and upToLastAt up to its last "@".
	userInfo   = regexp.MustCompile(`^([^/?#]*//)[^/?#]*@`)
	upToLastAt = regexp.MustCompile(`^([^/?#]*//).*@`)

	// These match the user and password of an address in a parameter, with and without a scheme. It may be escaped.
	nestedUserInfo = regexp.MustCompile(`(?i)(://|%3A%2F%2F)[^/?#&]*(@|%40)`)
	bareUserInfo   = regexp.MustCompile(`(?i)(=)[^=&/:]+(?::|%3A)[^&/]+(@|%40)`)

	// secretParameter matches the name of a parameter that is named like a secret, and its value. Short words count only
	// at the end of a name, since they also begin harmless ones: passing, author, keyspace.
	secretParameter = regexp.MustCompile(`(?i)([?&;#](?:` +
		`[^=&?]*(?:token|secret|passw|passphrase|pwd|credential|signature)[^=&]*` +
		`|[^=&?]*(?:pass|pw|auth|authorization|key|sig|jwt)[-_]?\d*(?:\]|%5D)?` +
		`|code)=)[^&]+`)
)

// redactURL hides the user and password of a URL, and the values of parameters that are named like secrets.
func redactURL(address string) string {
	credentials := userInfo
	if mayTakeUserForHost(address) {
		credentials = upToLastAt
	}
	address = credentials.ReplaceAllString(address, "${1}"+hidden+"@")
	address = nestedUserInfo.ReplaceAllString(address, "${1}"+hidden+"${2}")
	address = bareUserInfo.ReplaceAllString(address, "${1}"+hidden+"${2}")
	return secretParameter.ReplaceAllString(address, "${1}"+hidden)
}

// mayTakeUserForHost reports whether a "#" or "/" in a password may have ended the host of a valid URL, as in
// http://user:12/34@host. A request for it can get a response, for example from a proxy.
func mayTakeUserForHost(address string) bool {
	u, err := url.Parse(address)
	if err != nil {
		return false
	}
	host := u.Hostname()
	isLikeUser := !strings.ContainsAny(host, ".:") && host != "localhost"
	hasPort := strings.Contains(u.Host, ":")
	return isLikeUser && hasPort && strings.Contains(u.Path+u.Fragment, "@")
}

// redactError returns the text of the error of a request for address, without the credentials in it.
func redactError(address string, err error) string {
	if mayHaveBrokenPassword(address, err) {
		return `the URL is invalid, or its host was not found. It is not shown, since it has an "@": ` +
			"write special characters in a user or password as %XX"
	}
	if e, ok := errors.AsType[*url.Error](err); ok {
		err = &url.Error{Op: e.Op, URL: redactURL(e.URL), Err: e.Err}
	}
	return err.Error()
}

// mayHaveBrokenPassword reports whether a request may have failed because its URL has a password that was not parsed as one.
// Nobody then knows where that password begins and ends, and the error may quote any part of it.
func mayHaveBrokenPassword(address string, err error) bool {
	if !strings.Contains(address, "@") {
		return false
	}
	u, parseErr := url.Parse(urlWithBrackets(address))
	if parseErr != nil || u.Host == "" { // as with user:password@host, which has no scheme
		return true
	}
	// A URL such as http://user:12/34@host is valid, but names the host "user".
	_, isUnknownHost := errors.AsType[*net.DNSError](err)
	return isUnknownHost && strings.Contains(userInfo.ReplaceAllString(address, ""), "@")
}
