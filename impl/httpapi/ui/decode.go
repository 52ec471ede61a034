package ui

import (
	"encoding/json"
	"fmt"
)

// A decodeFunc decodes a JSON value piece by piece. Passed to client.do as the target of a response, it runs while
// the API writes, so the response is never in memory as a whole. A page needs one for every list that can be much
// larger than the part that it shows.
type decodeFunc func(*json.Decoder) error

// eachItem decodes a list, and passes each item to use. Fields that Item lacks are skipped without being copied.
func eachItem[Item any](use func(Item)) decodeFunc {
	return func(d *json.Decoder) error {
		return decodeElements(d, '[', func() error {
			var item Item
			if err := d.Decode(&item); err != nil {
				return err
			}
			use(item)
			return nil
		})
	}
}

// objectFields decodes an object. Each target is a pointer or a decodeFunc. Fields without a target are skipped.
func objectFields(targets map[string]any) decodeFunc {
	return func(d *json.Decoder) error {
		return decodeElements(d, '{', func() error {
			token, err := d.Token()
			if err != nil {
				return err
			}
			name, _ := token.(string) // the decoder accepts nothing else here
			switch target := targets[name].(type) {
			case nil:
				return d.Decode(new(json.RawMessage))
			case decodeFunc:
				return target(d)
			default:
				return d.Decode(target)
			}
		})
	}
}

// decodeElements calls decodeNext for each element of a list or object. It accepts null for an empty one.
func decodeElements(d *json.Decoder, opening json.Delim, decodeNext func() error) error {
	token, err := d.Token()
	if err != nil || token == nil {
		return err
	}
	if token != opening {
		return fmt.Errorf("found %v, want %v", token, opening)
	}
	for d.More() {
		if err := decodeNext(); err != nil {
			return err
		}
	}
	_, err = d.Token() // More also stops at the end of a truncated response, which must not pass as complete
	return err
}
