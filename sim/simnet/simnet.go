package simnet

import (
	"hash/crc32"
	"hash/fnv"
	"math/rand/v2"
	"sync"
)

// generator returns a random generator that depends only on seed and rngName.
func generator(seed uint64, rngName string) *rand.Rand { return rand.New(source(seed, rngName)) }

func source(seed uint64, rngName string) *rand.PCG {
	h := fnv.New64a()
	_, _ = h.Write([]byte(rngName)) // never fails
	return rand.NewPCG(seed, h.Sum64())
}

// checksums computes the checksums of payloads in the trace.
type checksums struct {
	once  sync.Once
	table *crc32.Table
}

func (c *checksums) of(b []byte) uint64 {
	c.once.Do(func() { c.table = crc32.MakeTable(crc32.Castagnoli) })
	return uint64(crc32.Checksum(b, c.table))
}
