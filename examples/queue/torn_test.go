package queue

import (
	"net/http/httptest"
	"os"
	"strings"
	"testing"
)

func TestTornLineIsRemoved(t *testing.T) {
	t.Chdir(t.TempDir())
	if err := os.WriteFile(fileName, []byte("+first\n+tor"), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{"first", "first second", "first second second"} {
		q, err := open()
		if err != nil {
			t.Fatal(err)
		}
		var names []string
		for _, j := range q.jobs {
			names = append(names, j.name)
		}
		if got := strings.Join(names, " "); got != want {
			t.Errorf("jobs after open() = %q, want %q", got, want)
		}
		q.add(httptest.NewRecorder(), httptest.NewRequest("POST", "/add?job=second", nil))
	}
}
