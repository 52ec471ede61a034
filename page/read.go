package page

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
)

// Parse returns the data of a page that [Write] wrote.
func Parse(document []byte) (Data, error) {
	_, rest, found := bytes.Cut(document, []byte(`<script type="application/json" id="data">`))
	if !found {
		return Data{}, errors.New("the page has no data")
	}
	var d Data
	if err := json.NewDecoder(bytes.NewReader(rest)).Decode(&d); err != nil {
		return Data{}, fmt.Errorf("decode the data of the page: %w", err)
	}
	return d, nil
}
