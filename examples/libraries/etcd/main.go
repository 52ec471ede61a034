// Command etcd embeds a member of an etcd cluster.
package main

import (
	"flag"
	"log"
	"net/url"
	"strings"

	"go.etcd.io/etcd/server/v3/embed"
)

var (
	name  = flag.String("name", "", "name of this member")
	peers = flag.String("peers", "", "names of all members, separated by commas")
)

func main() {
	flag.Parse()
	c := embed.NewConfig()
	c.Name, c.Dir, c.LogLevel = *name, "member.etcd", "error"
	c.ListenClientUrls, c.AdvertiseClientUrls = urls("0.0.0.0", "2379"), urls(*name, "2379")
	c.ListenPeerUrls, c.AdvertisePeerUrls = urls("0.0.0.0", "2380"), urls(*name, "2380")
	c.QuotaBackendBytes = 64 << 20
	var all []string
	for peer := range strings.SplitSeq(*peers, ",") {
		all = append(all, peer+"=http://"+peer+":2380")
	}
	c.InitialCluster = strings.Join(all, ",")
	e, err := embed.StartEtcd(c)
	if err != nil {
		log.Fatal(err)
	}
	log.Fatal(<-e.Err())
}

func urls(host, port string) []url.URL { return []url.URL{{Scheme: "http", Host: host + ":" + port}} }
