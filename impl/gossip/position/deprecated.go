package position

// Deprecated: Use [Advertisement].
type Told = Advertisement

// Deprecated: Use [Client.Advertisement].
func (c *Client) Told() Advertisement { return c.Advertisement() }
