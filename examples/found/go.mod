// Releases of libraries with bugs that were reported in public. fixed.mod has those that mend
// them.
module example.com/found

go 1.26.7

require (
	github.com/akrylysov/pogreb v0.10.1
	github.com/bwmarrin/snowflake v0.3.0
	github.com/nutsdb/nutsdb v0.12.2
	github.com/syndtr/goleveldb v1.0.0
	tribune v0.0.0
)

require (
	github.com/anishathalye/porcupine v1.3.1 // indirect
	github.com/goccy/go-yaml v1.19.2 // indirect
	github.com/golang/snappy v0.0.0-20180518054509-2e65f85255db // indirect
	github.com/hashicorp/errwrap v1.1.0 // indirect
	github.com/hashicorp/go-sockaddr v1.0.7 // indirect
	github.com/pkg/errors v0.9.1 // indirect
	github.com/xujiajun/mmap-go v1.0.1 // indirect
	github.com/xujiajun/utils v0.0.0-20220904132955-5f7c5b914235 // indirect
	golang.org/x/net v0.60.0 // indirect
	golang.org/x/sync v0.25.0 // indirect
	golang.org/x/sys v0.51.0 // indirect
	golang.org/x/term v0.47.0 // indirect
	golang.org/x/text v0.45.0 // indirect
	gonum.org/v1/gonum v0.17.0 // indirect
)

replace (
	github.com/bwmarrin/snowflake => github.com/bwmarrin/snowflake v0.1.0
	tribune => ../..
)
