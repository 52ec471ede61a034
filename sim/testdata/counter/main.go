// Command counter counts requests, for a test with two programs in one binary. It has the same flag
// and the same route as command greeter.
package main

import (
	"flag"
	"fmt"
	"log"
	"net/http"
)

var (
	from  = flag.Int("name", 0, "offset added to the count")
	count = *from + 100
)

func init() {
	http.HandleFunc("/", func(w http.ResponseWriter, _ *http.Request) {
		count++
		fmt.Fprint(w, *from+count)
	})
}

func main() {
	flag.Parse()
	log.Fatal(http.ListenAndServe(":80", nil))
}
