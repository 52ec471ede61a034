// Command etcd is the etcd server that bench/compare measures by default. It takes those flags of etcd's
// own program that the comparison uses; all other settings have etcd's defaults.
package main

import (
	"context"
	"flag"
	"fmt"
	"net/url"
	"os"
	"os/signal"
	"syscall"

	"go.etcd.io/etcd/api/v3/version"
	"go.etcd.io/etcd/server/v3/embed"
)

func main() {
	cfg := embed.NewConfig()
	flag.StringVar(&cfg.Name, "name", cfg.Name, "name of this member")
	flag.StringVar(&cfg.Dir, "data-dir", cfg.Dir, "data directory")
	flag.StringVar(&cfg.Logger, "logger", cfg.Logger, "logging library")
	flag.StringVar(&cfg.LogLevel, "log-level", cfg.LogLevel, "lowest level to log")
	flag.StringVar(&cfg.InitialCluster, "initial-cluster", cfg.InitialCluster, "names and peer URLs of all members")
	flag.Func("listen-client-urls", "`URL` at which to listen for clients", setURL(&cfg.ListenClientUrls))
	flag.Func("advertise-client-urls", "`URL` to advertise to clients", setURL(&cfg.AdvertiseClientUrls))
	flag.Func("listen-peer-urls", "`URL` at which to listen for peers", setURL(&cfg.ListenPeerUrls))
	flag.Func("initial-advertise-peer-urls", "`URL` to advertise to peers", setURL(&cfg.AdvertisePeerUrls))
	printVersion := flag.Bool("version", false, "print etcd's version and exit")
	flag.Parse()
	if *printVersion {
		fmt.Println("etcd Version:", version.Version)
		return
	}
	if err := serve(cfg); err != nil {
		fmt.Fprintf(os.Stderr, "etcd: %v\n", err)
		os.Exit(1)
	}
}

func setURL(list *[]url.URL) func(string) error {
	return func(text string) error {
		u, err := url.Parse(text)
		if err == nil {
			*list = []url.URL{*u}
		}
		return err
	}
}

// serve runs a server until it fails, or the process is told to stop.
func serve(cfg *embed.Config) error {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	server, err := embed.StartEtcd(cfg)
	if err != nil {
		return err
	}
	select {
	case <-ctx.Done():
		// Not server.Close: it waits for a leadership transfer, and the comparison stops all members at once.
		return nil
	case err := <-server.Err():
		return err
	}
}
