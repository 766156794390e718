# A node in a container: docs/operating/running.md#in-a-container. From the root of the repository:
#
#   docker build -f deploy/docker/Dockerfile -t ferrite:0.1.0 .
#
# Any image with npm, Node.js 20 or newer, and glibc will do: the build brings the Node.js that Ferrite is tested with.
ARG BUILD_IMAGE=docker.io/library/node:22-bookworm-slim

FROM ${BUILD_IMAGE} AS build
WORKDIR /src
COPY . .
RUN npm run --silent ferrite -- --version
RUN node deploy/docker/make-root.mjs /image

# Node.js, the libraries it loads, the program: no shell, no package manager, nothing that is set-uid.
FROM scratch
ARG VERSION=0.1.0
ARG REVISION=
LABEL org.opencontainers.image.title="Ferrite" \
      org.opencontainers.image.description="Redis-compatible key-value cluster, agreed by Raft" \
      org.opencontainers.image.licenses="Apache-2.0" \
      org.opencontainers.image.version="${VERSION}" \
      org.opencontainers.image.revision="${REVISION}"
COPY --from=build /image/ /

# A node in a container is there for others: who gets in without a password is for protected-mode to say.
# Its clients mostly come through a Service, which leaves their connections where they are when the node serves no more.
ENV FERRITE_DIR=/data \
    FERRITE_BIND=0.0.0.0 \
    FERRITE_HTTP_BIND=0.0.0.0 \
    FERRITE_CUT_OFF_CLIENT_TIMEOUT_MS=10000 \
    FERRITE_LOG_FORMAT=json
# A number, so that Kubernetes sees that it is not root.
USER 65532:65532
WORKDIR /data
VOLUME /data
EXPOSE 6379 6380 8080 16379 7946/tcp 7946/udp
STOPSIGNAL SIGTERM
# Whether it lives, as for a restart. /readyz says whether clients are served.
HEALTHCHECK --interval=10s --timeout=5s --start-period=60s CMD ["/usr/local/bin/node", "/usr/local/lib/ferrite/health.cjs", "/livez"]
ENTRYPOINT ["/usr/local/bin/ferrite"]
CMD ["start"]
