package cli

import (
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"path/filepath"

	capi "github.com/hashicorp/consul/api"

	"tribune/impl/api"
	"tribune/impl/base/system"
)

func loginCommand() command {
	return command{
		usage:    "-method NAME -bearer-token-file FILE -token-sink-file FILE [options]",
		synopsis: "Exchanges a JWT for a token",
		about: "Logs in through an auth method, and writes the new token's secret to a file\n" +
			"that only its owner may read. Delete the token with logout; see docs/agent/acl.md.",
		flags: func(f *flag.FlagSet, c *call) func([]string) error {
			meta := pairs{}
			method := f.String("method", "", "`NAME` of the auth method")
			methodType := f.String("type", api.ACLAuthMethodJWT, "`TYPE` of the auth method")
			jwtFile := f.String("bearer-token-file", "", "`FILE` with the JWT")
			sink := f.String("token-sink-file", "", "`FILE` to write the secret to")
			f.Var(meta, "meta", "`KEY=VALUE` for the token's description"+repeatable)
			return withoutArguments(func() error {
				if *methodType != api.ACLAuthMethodJWT {
					return fmt.Errorf("the type %q is not supported: use jwt (see docs/agent/acl.md)", *methodType)
				}
				if err := c.requireFlags(f, "method", "token-sink-file", "bearer-token-file"); err != nil {
					return err
				}
				jwt, err := c.secretInput("@" + *jwtFile)
				if err != nil {
					return err
				}
				return c.login(&capi.ACLLoginParams{AuthMethod: *method, BearerToken: jwt, Meta: meta}, *sink)
			})
		},
	}
}

// login logs in, and writes the token's secret to the file sink.
func (c *call) login(params *capi.ACLLoginParams, sink string) error {
	config := c.config()
	config.Token, config.TokenFile = api.ACLAnonymousSecret, "" // CONSUL_HTTP_TOKEN_FILE may name the missing sink
	client, err := c.newClient(config)
	if err != nil {
		return err
	}
	// Open the file first, so that a wrong path does not leave a token that nobody knows.
	file, err := c.openSink(sink)
	if err != nil {
		return c.failf("Error writing token to file sink: %v", err)
	}
	defer file.Close()
	token, _, err := client.ACL().Login(params, nil)
	if err != nil {
		return c.failf("Error logging in: %v", err)
	}
	if _, err := io.WriteString(file, token.SecretID); err != nil {
		_, _ = client.ACL().Logout(&capi.WriteOptions{Token: token.SecretID}) // the first error is reported
		return c.failf("Error writing token to file sink: %v", err)
	}
	return nil
}

// openSink returns a writer that takes a secret in a single Write. Without that, the file stays as it is.
func (c *call) openSink(name string) (io.WriteCloser, error) {
	out, err := c.resolveOutput(name)
	if err != nil {
		return nil, err
	}
	if out.IsStream && !out.IsForeign { // another user's pipe in /tmp must not get the secret
		return out.openStream()
	}
	dir := filepath.Dir(out.Path)
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return nil, err
	}
	temp, err := os.CreateTemp(dir, filepath.Base(out.Path)+".*.tmp")
	if err != nil {
		return nil, err
	}
	return replacement{temp, out.Path}, nil
}

// A replacement is a temporary file that its only Write renames to path.
type replacement struct {
	temp *os.File
	path string
}

func (r replacement) Write(content []byte) (int, error) {
	n, err := r.temp.Write(content)
	if err := errors.Join(err, r.temp.Sync(), r.temp.Close()); err != nil {
		return n, err
	}
	return n, system.Rename(r.temp.Name(), r.path)
}

// Close removes what a failure has left. Both steps fail after a successful Write.
func (r replacement) Close() error {
	_ = r.temp.Close()
	_ = os.Remove(r.temp.Name())
	return nil
}

func logoutCommand() command {
	return command{
		usage:    "[options]",
		synopsis: "Deletes a token from a login",
		about:    "Deletes the token that -token-file, -token or the environment gives. It must\ncome from a login.",
		flags: func(_ *flag.FlagSet, c *call) func([]string) error {
			return withoutArguments(func() error {
				client, err := c.client()
				if err != nil {
					return err
				}
				if _, err := client.ACL().Logout(nil); err != nil {
					return c.failf("Error destroying token: %v", err)
				}
				return nil
			})
		},
	}
}
