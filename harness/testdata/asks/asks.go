// Package asks is a program whose answers depend on the binary into which it is linked. It has a test binary of its own, since
// that links a Package.
package asks

import (
	"bytes"
	"fmt"
	"image"
	"image/gif"
	"image/jpeg"
	"image/png"
	"log"
	"net/http"
	"os"
	"testing"
)

// Main responds to each request with the answer to the question in its first argument.
func Main() {
	answer := map[string]func() string{"testing": InTest, "images": formats}[os.Args[1]]()
	log.Fatal(http.ListenAndServe(":80", http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, answer) })))
}

// InTest returns the result of testing.Testing.
func InTest() string { return fmt.Sprint(testing.Testing()) }

// formats returns the formats that image.Decode finds in three files.
func formats() string {
	picture := image.NewGray(image.Rect(0, 0, 2, 2))
	var files [3]bytes.Buffer
	gif.Encode(&files[0], picture, nil)
	jpeg.Encode(&files[1], picture, nil)
	png.Encode(&files[2], picture)
	var found []string
	for i := range files {
		_, format, _ := image.Decode(&files[i]) // the format is empty after an error
		found = append(found, format)
	}
	return fmt.Sprint(found)
}
