package gossip

// tagMagicByte precedes msgpack-encoded tags, as in serf. Metadata without it is a plain role name.
const tagMagicByte = 255

// decodeTags decodes tags as serf encodes them.
func (a *admission) decodeTags(b []byte) (map[string]string, error) {
	if len(b) == 0 || b[0] != tagMagicByte {
		return map[string]string{tagRole: string(b)}, nil
	}
	if tags, ok := decodeUsualTags(string(b[1:])); ok {
		return tags, nil
	}
	tags := make(map[string]string)
	err := a.codec.Decode(b[1:], &tags)
	return tags, err
}

// A msgpackHeader describes how msgpack gives the length of a map or a string: in the low bits of the first byte, or in
// the two bytes after it.
type msgpackHeader struct {
	short, maxShort byte // the first byte for the length 0, and the greatest length that can be added to it
	long            byte // the first byte before a length of two bytes
}

// decodeUsualTags decodes a map of strings in the forms that serf writes, and reports whether s is one. Each member of a
// pool decodes the tags of each other one, for which the general decoder is several times slower.
func decodeUsualTags(s string) (map[string]string, bool) {
	count, s, ok := cutLength(s, msgpackHeader{short: 0x80, maxShort: 15, long: 0xde})
	if !ok {
		return nil, false
	}
	tags := make(map[string]string, count)
	for range count {
		var key, value string
		if key, s, ok = cutString(s); !ok {
			return nil, false
		}
		if value, s, ok = cutString(s); !ok {
			return nil, false
		}
		tags[key] = value
	}
	return tags, true
}

func cutString(s string) (value, rest string, ok bool) {
	length, s, ok := cutLength(s, msgpackHeader{short: 0xa0, maxShort: 31, long: 0xda})
	return s[:length], s[length:], ok
}

// cutLength cuts a header from s. The length is at most that of the rest.
func cutLength(s string, h msgpackHeader) (length int, rest string, ok bool) {
	switch {
	case len(s) >= 1 && s[0]&^h.maxShort == h.short:
		length, rest = int(s[0]&h.maxShort), s[1:]
	case len(s) >= 3 && s[0] == h.long:
		length, rest = int(s[1])<<8|int(s[2]), s[3:]
	default:
		return 0, "", false
	}
	if length > len(rest) {
		return 0, "", false
	}
	return length, rest, true
}
