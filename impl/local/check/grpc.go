package check

import (
	"context"
	"fmt"
	"net"
	"strings"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/credentials/insecure"
	health "google.golang.org/grpc/health/grpc_health_v1"

	"tribune/impl/api"
	"tribune/impl/base/system"
)

// grpc queries a server by the gRPC health checking protocol, for the whole server or one service.
// Each call of the probe has its own connection: after a failure, a shared one would reject calls until its
// reconnect back-off ends, even if the server is back.
func (c Config) grpc(d api.CheckDefinition) probe {
	server, service, _ := strings.Cut(d.GRPC, "/")
	return func(ctx context.Context) result {
		creds := insecure.NewCredentials()
		if d.GRPCUseTLS {
			creds = credentials.NewTLS(c.tlsFor(d, hostOf(server)))
		}
		dial := func(ctx context.Context, address string) (net.Conn, error) {
			return system.Dial(ctx, "tcp", address)
		}
		client, err := grpc.NewClient("passthrough:///"+withBrackets(server), grpc.WithContextDialer(dial),
			grpc.WithTransportCredentials(creds))
		if err != nil {
			return result{api.HealthCritical, err.Error()}
		}
		defer client.Close()
		resp, err := health.NewHealthClient(client).Check(ctx, &health.HealthCheckRequest{Service: service})
		switch {
		case err != nil:
			return result{api.HealthCritical, err.Error()}
		case resp.GetStatus() != health.HealthCheckResponse_SERVING:
			return result{api.HealthCritical, fmt.Sprintf("gRPC %s serving status: %s", d.GRPC, resp.GetStatus())}
		}
		return result{api.HealthPassing, fmt.Sprintf("gRPC check %s: success", d.GRPC)}
	}
}
