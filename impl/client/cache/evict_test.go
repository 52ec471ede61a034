package cache_test

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"tribune/impl/api"
	"tribune/impl/base/metrics"
	"tribune/impl/client/cache"
)

// paddedCatalog adds tags to the responses of a catalog.
type paddedCatalog struct {
	*catalog
	tags []string
}

func (c paddedCatalog) ServiceNodes(ctx context.Context, r api.CatalogRequest) (api.List[api.CatalogService], error) {
	resp, err := c.catalog.ServiceNodes(ctx, r)
	resp.Items[0].ServiceTags = c.tags
	return resp, err
}

func (c paddedCatalog) Services(ctx context.Context, r api.CatalogRequest) (api.ServicesResponse, error) {
	resp, err := c.catalog.Services(ctx, r)
	resp.Services["padding"] = c.tags
	return resp, err
}

func TestFullCacheEvictsLeastRecentlyRead(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		source := &catalog{index: 10, changed: make(chan struct{})}
		tenMiB := slices.Repeat([]string{strings.Repeat("x", 1<<20)}, 10)
		c := cache.New(paddedCatalog{source, tenMiB}, api.QueryTimes{}, metrics.New())
		defer c.Close()
		watched := make(chan uint64)
		go func() {
			r := cachedRequest()
			r.Service = "watched"
			r.MinQueryIndex = 10
			resp, _ := c.ServiceNodes(t.Context(), r)
			watched <- resp.Index
		}()
		for i := range 50 {
			time.Sleep(time.Second)
			if resp, err := c.ServiceNodes(t.Context(), cachedRequest()); err != nil || resp.Cache.Hit != (i > 0) {
				t.Errorf("read %d of a popular result: hit %t, %v; want only the first to miss", i, resp.Cache.Hit, err)
			}
			once := cachedRequest()
			once.Token = fmt.Sprint(i)
			_, _ = c.ServiceNodes(t.Context(), once)
			_, _ = c.Services(t.Context(), once)
		}
		synctest.Wait()
		source.takeCount()
		source.set(11, nil)
		if index := <-watched; index != 11 {
			t.Errorf("the blocking read returned index %d, want 11", index)
		}
		synctest.Wait()
		if results, queries := c.Len(), source.takeCount(); results > 25 || queries > results {
			t.Errorf("%d results of 10 MiB with %d queries, want at most 25, and no query without a result", results, queries)
		}
	})
}
