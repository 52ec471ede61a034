package jwtauth

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	josejson "github.com/go-jose/go-jose/v4/json"
	"github.com/go-jose/go-jose/v4/jwt"

	"tribune/impl/acl/binding"
)

// Consul's defaults.
const (
	defaultValidity  = 150 * time.Second // of a JWT that states only its beginning, or only its end
	defaultClockSkew = time.Minute
)

// leeway returns the effective value of a setting: 0 means the default, and a negative one none.
func leeway(setting, byDefault time.Duration) time.Duration {
	if setting == 0 {
		return byDefault
	}
	return max(setting, 0)
}

// claims checks the payload of a JWT whose signature is valid, and returns its mapped claims.
func (c *Config) claims(payload []byte, now time.Time) (binding.Claims, error) {
	// Unlike package json, go-jose's fork of it refuses duplicate keys, and does not take "EXP" for "exp".
	var registered jwt.Claims
	var all map[string]any
	d := json.NewDecoder(bytes.NewReader(payload))
	d.UseNumber()
	if josejson.Unmarshal(payload, &registered) != nil || d.Decode(&all) != nil {
		return binding.Claims{}, errors.New("error parsing token: the claims are not a JSON object, or one is " +
			"repeated or has the wrong type")
	}
	if registered.IssuedAt == nil && registered.NotBefore == nil && registered.Expiry == nil {
		return binding.Claims{}, errors.New("no issue time, notbefore, or expiration time encoded in token")
	}
	if err := c.validate(registered, now); err != nil {
		return binding.Claims{}, fmt.Errorf("error validating claims: %w", err)
	}
	return c.mapClaims(all)
}

// completePeriod sets the limits of validity that a JWT leaves open. At least one of its times must be set.
func (c *Config) completePeriod(claims *jwt.Claims) {
	seconds := func(setting time.Duration) jwt.NumericDate {
		return jwt.NumericDate(leeway(setting, defaultValidity) / time.Second)
	}
	if claims.NotBefore == nil || claims.IssuedAt != nil && *claims.IssuedAt > *claims.NotBefore {
		claims.NotBefore = claims.IssuedAt
	}
	switch {
	case claims.NotBefore == nil:
		claims.NotBefore = new(*claims.Expiry - seconds(c.NotBeforeLeeway))
	case claims.Expiry == nil:
		claims.Expiry = new(*claims.NotBefore + seconds(c.ExpirationLeeway))
	}
}

// validate checks the issuer, the period of validity and the audience. At least one of the times must be set.
func (c *Config) validate(claims jwt.Claims, now time.Time) error {
	switch {
	case c.OIDCDiscoveryURL == "":
		c.completePeriod(&claims)
	case claims.Expiry == nil: // OpenID Connect Core 1.0, section 2
		return errors.New("the JWT has no exp claim, which an auth method with OIDCDiscoveryURL requires")
	default:
		claims.IssuedAt = nil // only nbf delays an ID token
	}
	expected := jwt.Expected{Issuer: c.BoundIssuer, Time: now}
	if err := claims.ValidateWithLeeway(expected, leeway(c.ClockSkewLeeway, defaultClockSkew)); err != nil {
		return err
	}
	switch {
	case c.OIDCDiscoveryURL != "" && claims.Issuer != c.OIDCDiscoveryURL:
		return jwt.ErrInvalidIssuer
	case len(c.BoundAudiences) == 0 && len(claims.Audience) > 0:
		return errors.New("the JWT has an aud claim, but the auth method has no BoundAudiences")
	case len(c.BoundAudiences) > 0 && !slices.ContainsFunc(c.BoundAudiences, claims.Audience.Contains):
		return errors.New("aud claim does not match any bound audience")
	}
	return nil
}

func (c *Config) mapClaims(all map[string]any) (binding.Claims, error) {
	mapped := binding.Claims{Values: map[string]string{}, Lists: map[string][]string{}, Mapped: c.mapped}
	for _, claim := range slices.Sorted(maps.Keys(c.ClaimMappings)) {
		value := lookUp(all, claim)
		if value == nil {
			continue
		}
		text, ok := scalarText(value)
		if !ok {
			return binding.Claims{}, fmt.Errorf("error converting claim '%s' to string: not a string, number or boolean", claim)
		}
		mapped.Values[c.ClaimMappings[claim]] = text
	}
	for _, claim := range slices.Sorted(maps.Keys(c.ListClaimMappings)) {
		value := lookUp(all, claim)
		if value == nil {
			continue
		}
		elements, isList := value.([]any)
		if !isList {
			elements = []any{value}
		}
		texts := make([]string, 0, len(elements))
		for _, element := range elements {
			text, ok := scalarText(element)
			if !ok {
				return binding.Claims{}, fmt.Errorf("error converting claim '%s' to a list of strings: an element is "+
					"not a string, number or boolean", claim)
			}
			if text != "" { // some issuers write "" for an empty list
				texts = append(texts, text)
			}
		}
		mapped.Lists[c.ListClaimMappings[claim]] = texts
	}
	return mapped, nil
}

// lookUp returns the claim with a name or at a JSON pointer (RFC 6901), or nil if it is absent or null.
func lookUp(all map[string]any, claim string) any {
	pointer, isPointer := strings.CutPrefix(claim, "/")
	if !isPointer {
		return all[claim]
	}
	var value any = all
	for step := range strings.SplitSeq(pointer, "/") {
		switch parent := value.(type) {
		case map[string]any:
			value = parent[strings.ReplaceAll(strings.ReplaceAll(step, "~1", "/"), "~0", "~")]
		case []any:
			i, err := strconv.Atoi(step)
			if err != nil || i < 0 || i >= len(parent) {
				return nil
			}
			value = parent[i]
		default:
			return nil
		}
	}
	return value
}

// scalarText returns the text of a string, a boolean or the integer part of a number.
func scalarText(value any) (text string, ok bool) {
	switch value := value.(type) {
	case string:
		return value, true
	case bool:
		return strconv.FormatBool(value), true
	case json.Number:
		// Digits are kept as they are, since a float64 would give two long IDs the same text.
		text, _, _ = strings.Cut(value.String(), ".")
		if strings.ContainsAny(value.String(), "eE") {
			f, err := value.Float64()
			if err != nil {
				return "", false
			}
			text = strconv.FormatFloat(math.Trunc(f), 'f', 0, 64)
		}
		if text == "-0" {
			text = "0"
		}
		return text, true
	}
	return "", false
}
