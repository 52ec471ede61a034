package browser

import (
	"fmt"
	"strings"
)

// Names and texts as long as those of a site with EC2, Nomad and Traefik.
const (
	longServer   = "server-1.prod.eu-west-1.example.internal"
	longNode     = "ip-10-120-34-217.eu-west-1.ec2.internal"
	longService  = "checkout-payment-gateway-production"
	longInstance = "_nomad-task-7f3c9a1e-5b2d-4e8f-9c6a-1d0e2f4b8a73-group-checkout-gateway-http"
	longTag      = "traefik.http.routers.checkout.rule=Host(`pay.example.com`)"
	longFolder   = "config/" + longService + "/"
	longKey      = longFolder + "spring.datasource.hikari.leak-detection-threshold"
	longOutput   = `Get "http://10.120.34.217:28734/actuator/health/readiness": context deadline exceeded ` +
		"(Client.Timeout exceeded while awaiting headers)"
	longDescription = "Lets the deployment pipeline of the payments team register its services and read their configuration"
)

// withLongTexts fills the placeholders of a request's body with JSON strings.
func withLongTexts(body string) string {
	var pairs []string
	for placeholder, text := range map[string]string{
		"$NODE": longNode, "$SERVICE": longService, "$INSTANCE": longInstance, "$TAG": longTag,
		"$OUTPUT": longOutput, "$DESCRIPTION": longDescription,
	} {
		pairs = append(pairs, placeholder, fmt.Sprintf("%q", text))
	}
	return strings.NewReplacer(pairs...).Replace(body)
}

// populateLong puts long texts on each page of TestPages.
func populateLong(a *agent) {
	a.call("PUT", "/v1/catalog/register", withLongTexts(`{"Node": $NODE, "Address": "10.120.34.217",
		"NodeMeta": {"availability-zone": "eu-west-1a"},
		"Service": {"ID": $INSTANCE, "Service": $SERVICE, "Port": 28734, "Meta": {"external-source": "nomad"},
			"Tags": ["traefik.enable=true", $TAG, "traefik.http.routers.checkout.tls.certresolver=letsencrypt"]},
		"Checks": [{"CheckID": "_nomad-check-9b1f0c6e4d7a2385f6e0b9c1d4a7e2f3085b6c9d", "Name": $SERVICE,
			"Status": "warning", "Output": $OUTPUT}]}`))
	a.call("PUT", "/v1/coordinate/update",
		withLongTexts(`{"Node": $NODE, "Coord": {"Vec": [0.003, 0, 0, 0, 0, 0, 0, 0], "Error": 0.1, "Height": 0.0001}}`))
	session := a.create("/v1/session/create", withLongTexts(`{"Name": $INSTANCE, "Node": $NODE,
		"NodeChecks": ["_nomad-check-9b1f0c6e4d7a2385f6e0b9c1d4a7e2f3085b6c9d"]}`))
	a.call("PUT", "/v1/kv/"+longKey+"?acquire="+session.ID, longOutput)
	a.call("POST", "/v1/query", withLongTexts(`{"Name": $SERVICE,
		"Service": {"Service": $SERVICE, "Tags": [$TAG], "Failover": {"Datacenters": ["eu-central-1-production"]}}}`))
	a.call("PUT", "/v1/event/fire/restart-"+longService+"?node=server-1|"+longNode, longInstance)
}

// populateLongACLs puts long texts on each page of TestAccessControlPages. It returns the IDs of what it creates.
func populateLongACLs(a *agent) (policy, role, accessor string) {
	const grants = `"Policies": [{"Name": $SERVICE}], "ServiceIdentities": [{"ServiceName": $SERVICE}]`
	rules := fmt.Sprintf("key %q {\n  policy = \"read\"\n}", longKey)
	policy = a.create("/v1/acl/policy", withLongTexts(fmt.Sprintf(`{"Name": $SERVICE, "Description": $DESCRIPTION,
		"Datacenters": ["dc1", "eu-central-1-production"], "Rules": %q}`, rules))).ID
	role = a.create("/v1/acl/role", withLongTexts(`{"Name": $SERVICE, "Description": $DESCRIPTION, `+grants+`}`)).ID
	accessor = a.create("/v1/acl/token",
		withLongTexts(`{"Description": $DESCRIPTION, "Roles": [{"Name": $SERVICE}], `+grants+`}`)).AccessorID
	a.call("PUT", "/v1/acl/auth-method", withLongTexts(`{"Name": $SERVICE, "Type": "jwt", "Description": $DESCRIPTION,
		"Config": {"JWTValidationPubKeys": [`+publicKey+`]}}`))
	a.call("PUT", "/v1/acl/binding-rule",
		withLongTexts(`{"AuthMethod": "nomad-workloads", "Description": $DESCRIPTION, "BindType": "role", "BindName": $SERVICE}`))
	return policy, role, accessor
}
