// Command etcd-cluster is a member of a cluster of three etcd servers, embedded in a program. It reads etcd.yaml.
package main

import (
	"log"
	"os"
	"regexp"

	"go.etcd.io/etcd/server/v3/embed"
	"go.uber.org/zap"
	"go.uber.org/zap/zapcore"
)

func main() {
	c, err := embed.ConfigFromFile("etcd.yaml")
	if err != nil {
		log.Fatal(err)
	}
	c.SnapshotCatchUpEntries = 10 // the file of v3.5 has no key for it
	encoder := zapcore.NewJSONEncoder(zap.NewProductionEncoderConfig())
	core := zapcore.NewCore(encoder, zapcore.AddSync(logWriter{}), zap.InfoLevel)
	c.ZapLoggerBuilder = embed.NewZapLoggerBuilder(zap.New(core, zap.Hooks(syncRename)))
	e, err := embed.StartEtcd(c)
	if err != nil {
		log.Fatal(err)
	}
	select {
	case err := <-e.Err():
		log.Fatal(err)
	case <-e.Server.StopNotify(): // the member was removed
	}
}

// syncRename works around a bug that v3.7.5 still has (docs/results/bugs-found.md#controls). It makes the rename of a received
// snapshot durable, before etcd closes the old database.
func syncRename(e zapcore.Entry) error {
	if e.Message != "opened backend db" {
		return nil
	}
	dir, err := os.Open("/data/etcd/member/snap")
	if err != nil {
		log.Fatal(err)
	}
	if err := dir.Sync(); err != nil {
		log.Fatal(err)
	}
	return dir.Close()
}

var address = regexp.MustCompile(`0x[0-9a-f]{8,}`)

// logWriter writes the log without memory addresses. Current releases log one, which would differ between two runs of a case.
type logWriter struct{}

func (logWriter) Write(line []byte) (int, error) {
	_, err := os.Stderr.Write(address.ReplaceAll(line, []byte("ADDRESS")))
	return len(line), err
}
