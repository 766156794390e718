# The Ferrite container image: docs/operating/running.md#in-a-container. Build it from the root of the repository:
#
#   docker build -f deploy/docker/Dockerfile -t ferrite:0.5.0 .
#
# Any base image with npm, Node.js 26 or newer and glibc works. The image gets its Node.js.
ARG BUILD_IMAGE=docker.io/library/node:26-bookworm-slim

FROM ${BUILD_IMAGE} AS build
WORKDIR /src
COPY . .
RUN npm run --silent ferrite -- --version
RUN node deploy/docker/make-root.ts /image

# The image contains only Node.js, its libraries and the program: no shell, package manager or setuid binary.
FROM scratch
ARG VERSION=0.5.0
ARG REVISION=
LABEL org.opencontainers.image.title="Ferrite" \
      org.opencontainers.image.description="Redis-compatible key-value cluster, replicated with Raft" \
      org.opencontainers.image.licenses="Apache-2.0" \
      org.opencontainers.image.version="${VERSION}" \
      org.opencontainers.image.revision="${REVISION}"
COPY --from=build /image/ /

# Listen on all interfaces; protected-mode decides whether clients without a password are accepted.
ENV FERRITE_DIR=/data \
    FERRITE_BIND=0.0.0.0 \
    FERRITE_HTTP_BIND=0.0.0.0 \
    FERRITE_LOG_FORMAT=json
# The user is numeric so that Kubernetes can verify that it is not root.
USER 65532:65532
WORKDIR /data
VOLUME /data
EXPOSE 6379 6380 8080 16379 7946/tcp 7946/udp
STOPSIGNAL SIGTERM
# This is a liveness check. Use /readyz to find out whether the node serves clients.
HEALTHCHECK --interval=10s --timeout=20s --start-period=60s CMD ["/usr/local/bin/node", "/usr/local/lib/ferrite/health.cjs", "/livez"]
ENTRYPOINT ["/usr/local/bin/ferrite"]
CMD ["start"]
