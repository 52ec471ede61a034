package goroutines

import (
	"reflect"
	"testing"
)

func TestParse(t *testing.T) {
	const dump = `goroutine 1 [running]:
main.main()
	main.go:1 +0x1

goroutine 7 [select (durable), synctest bubble 1, node a1, since 5]:
tribune/impl/local/check.(*alias).watchLocal(0x1, {0x2, 0x3})
	alias.go:1 +0x1
tribune/impl/local/check.Config.Start.func2()
	check.go:1 +0x1
sync.(*WaitGroup).Go.func1()
	waitgroup.go:1 +0x1
created by sync.(*WaitGroup).Go in goroutine 3
	waitgroup.go:1 +0x1

goroutine 8 [sleep, node s1 (dead)]:
tribune/impl/server/leader.run()
	leader.go:1 +0x1

goroutine 9 [IO wait, node s2]:
net/http.(*conn).serve(0x1)
	server.go:1 +0x1
`
	want := map[string]map[string]string{
		"a1": {"7": "tribune/impl/local/check.Config.Start.func2"},
		"s2": {"9": "net/http.(*conn).serve"},
	}
	if got := parse(dump); !reflect.DeepEqual(got, want) {
		t.Errorf("parse() = %v, want %v", got, want)
	}
}
