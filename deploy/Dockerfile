# syntax=docker/dockerfile:1
# The image holds the program, and the CA certificates that backups to S3 need. From the root of the repository:
#   docker build -f deploy/Dockerfile -t shoal .
FROM --platform=$BUILDPLATFORM golang:1.26 AS build
ARG TARGETOS TARGETARCH
WORKDIR /src
COPY go.mod go.sum ./
RUN --mount=type=cache,target=/go/pkg/mod go mod download
COPY . .
RUN --mount=type=cache,target=/go/pkg/mod --mount=type=cache,target=/root/.cache/go-build \
    CGO_ENABLED=0 GOOS=$TARGETOS GOARCH=$TARGETARCH \
    go build -trimpath -ldflags "-s -w" -o /image/usr/bin/shoal ./cmd/shoal && mkdir /image/data

FROM scratch
COPY --from=build /image/usr /usr
COPY --from=build /etc/ssl/certs/ca-certificates.crt /etc/ssl/certs/
COPY --from=build --chown=65532:65532 /image/data /data
USER 65532:65532
# Every setting has an environment variable: see docs/reference/configuration.md. The secret files are read if they exist.
# Without a password the node accepts only clients inside the container, and without a cluster secret only peers inside it.
ENV PATH=/usr/bin \
    SHOAL_DIR=/data \
    SHOAL_HEALTH_SOCKET=node \
    SHOAL_REQUIREPASS_FILE=-/run/secrets/shoal-password \
    SHOAL_CLUSTER_SECRET_FILE=-/run/secrets/shoal-cluster-secret \
    SHOAL_CLUSTER_SECRET_ACCEPT_FILE=-/run/secrets/shoal-cluster-secret-accept
VOLUME /data
EXPOSE 6379 16379 16379/udp
# The check cannot see the node's arguments, so it uses a socket that depends on no port, password or certificate.
HEALTHCHECK --interval=10s --timeout=5s --start-period=60s CMD ["/usr/bin/shoal", "ping", "--health-socket", "node"]
ENTRYPOINT ["/usr/bin/shoal"]
CMD ["serve"]
