# simctl in a container, for campaigns (docs/harness/ci.md). From the root of the repository:
#   docker build -t simctl -f packaging/container/simctl.Dockerfile .
FROM golang:1.26 AS build
WORKDIR /src
COPY . .
ENV CGO_ENABLED=0 GOFLAGS="-trimpath -ldflags=-s"
RUN go run ./cmd/simctl build -o /out/simctl \
    && go build -C cmd/simctl-campaign -o /out/

FROM debian:13-slim
RUN apt-get update \
    && apt-get install -y --no-install-recommends ca-certificates \
    && rm -rf /var/lib/apt/lists/*
COPY --from=build /out/ /usr/local/bin/
USER 100:1000
WORKDIR /tmp
ENTRYPOINT ["simctl"]
