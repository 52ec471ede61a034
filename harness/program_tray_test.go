package harness_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"os"
	"strings"
	"sync"
	"time"

	"tribune/harness"
	"tribune/sim"
	"tribune/sim/nemesis"
)

// A tray is a queue with a file for each message. A consumer acknowledges by the receipt that came with its message.
type tray struct {
	// reusesReceipts is a bug: each process numbers its receipts from 1.
	reusesReceipts bool

	mu       sync.Mutex
	receipts map[string]string    // the message of each receipt
	hidden   map[string]time.Time // by message: when it is offered again
}

const trayVisibility = 2 * time.Second

func traySystems() harness.Systems {
	all := harness.Systems{}
	for name, reusesReceipts := range map[string]bool{"tray": false, "tray-reuses-receipts": true} {
		all[name] = harness.System{
			Nodes: []string{"a"},
			Main: func(string) sim.Main {
				t := &tray{reusesReceipts: reusesReceipts, receipts: map[string]string{}, hidden: map[string]time.Time{}}
				return sim.Main{Func: func() { exitOn(http.ListenAndServe(":80", t)) }, Dir: "/tray"}
			},
			Workload: trayWorkload(),
			Faults:   nemesis.Mix{Kinds: []string{"kill", "restart", "pause", "reset", "slow-link"}},
		}
	}
	return all
}

func (t *tray) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	t.mu.Lock()
	defer t.mu.Unlock()
	action, argument, _ := strings.Cut(r.URL.Path[1:], "/")
	switch action {
	case "enqueue":
		exitOn(os.WriteFile(argument, nil, 0o600))
	case "receive":
		fmt.Fprint(w, t.receive())
	case "acknowledge":
		message, isKnown := t.receipts[argument]
		if !isKnown {
			http.Error(w, "unknown receipt", http.StatusGone)
		} else if err := os.Remove(message); !errors.Is(err, fs.ErrNotExist) {
			exitOn(err)
		}
	}
}

// receive returns a receipt and its message, or "".
func (t *tray) receive() string {
	files, err := os.ReadDir(".")
	exitOn(err)
	for _, file := range files {
		message := file.Name()
		if time.Now().Before(t.hidden[message]) {
			continue
		}
		receipt := fmt.Sprint(len(t.receipts) + 1)
		if !t.reusesReceipts {
			receipt += "-" + message
		}
		t.receipts[receipt], t.hidden[message] = message, time.Now().Add(trayVisibility)
		return receipt + " " + message
	}
	return ""
}

func trayWorkload() harness.Workload {
	post := func(ctx context.Context, client *http.Client, path string) (string, error) {
		request, err := http.NewRequestWithContext(ctx, http.MethodPost, "http://a/"+path, nil)
		if err != nil {
			return "", err
		}
		response, err := client.Do(request)
		if err != nil {
			return "", err
		}
		defer response.Body.Close()
		body, err := io.ReadAll(response.Body)
		if err == nil && response.StatusCode != http.StatusOK {
			err = errors.New(response.Status)
		}
		return string(body), err
	}
	return harness.Queue[*http.Client]{
		Connect: func(context.Context, *harness.Client) (*http.Client, error) {
			return &http.Client{Transport: &http.Transport{}}, nil
		},
		Close: func(client *http.Client) error {
			client.CloseIdleConnections()
			return nil
		},
		Enqueue: func(ctx context.Context, client *http.Client, _, value string) error {
			_, err := post(ctx, client, "enqueue/"+value)
			return err
		},
		Receive: func(ctx context.Context, client *http.Client, _ string) (string, func(context.Context) error, error) {
			response, err := post(ctx, client, "receive")
			receipt, message, _ := strings.Cut(response, " ")
			return message, func(ctx context.Context) error {
				_, err := post(ctx, client, "acknowledge/"+receipt)
				return err
			}, err
		},
		Duplicates:   true,
		MaxValueSize: 1, // values are the names of files
	}
}
