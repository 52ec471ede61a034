package api

// AsQueryOptions returns o. It gives access to the options of any request that embeds them.
func (o *QueryOptions) AsQueryOptions() *QueryOptions { return o }

// AsWriteOptions returns o. It gives access to the options of any request that embeds them.
func (o *WriteOptions) AsWriteOptions() *WriteOptions { return o }

// AsQueryMeta returns m. It gives access to the metadata of any response that embeds it.
func (m *QueryMeta) AsQueryMeta() *QueryMeta { return m }
