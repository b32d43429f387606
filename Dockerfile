# SPDX-License-Identifier: Apache-2.0
# A node of Varve and its command line, from a checkout or from an unpacked archive:
#   docker build -t varve .
# The base is any image with Java (17 or later) and bash. With a finished build, nothing else is fetched.
ARG BASE_IMAGE=eclipse-temurin:17-jre

# Begin of the build stage, which an archive's copy of this file does not have.
# It takes the result of ./mvnw -Dquickly package if there is one. Otherwise it builds the sources, and first installs a
# JDK and Maven with apt-get if its image lacks them. That image defaults to the base, so that no second one is pulled.
ARG BUILD_IMAGE
FROM ${BUILD_IMAGE:-$BASE_IMAGE} AS build
ARG TREE=distribution/target/varve
COPY . /src/
RUN /src/distribution/src/build/image-tree "${TREE}" /installation
# End of the build stage.

FROM ${BASE_IMAGE}
COPY --from=build /installation /opt/varve/
# A directory of its own for the node's data, and archives of classes for a fast start.
RUN groupadd --gid 7171 varve \
    && useradd --uid 7171 --gid varve --no-create-home --home-dir /var/lib/varve --shell /usr/sbin/nologin varve \
    && install -d -o varve -g varve -m 0700 /var/lib/varve \
    && install -D -m 0644 /opt/varve/container/node.yaml /etc/varve/node.yaml \
    && ln -s /opt/varve/bin/varve /usr/local/bin/varve \
    && find /opt/varve ! -perm -o=r -exec chmod a+rX {} + \
    && /opt/varve/lib/make-archives /opt/varve/archives

# An archive's copy of this file knows them.
ARG VERSION=unknown
ARG COMMIT=unknown
LABEL org.opencontainers.image.title="Varve" \
    org.opencontainers.image.description="A replicated distributed commit log" \
    org.opencontainers.image.licenses="Apache-2.0" \
    org.opencontainers.image.version="${VERSION}" \
    org.opencontainers.image.revision="${COMMIT}"

# Every setting of the node can be given as VARVE_NODE_*; these make one node that clients on this host reach at
# localhost:7171. Its heap follows the container's memory limit; without one it has 256 MiB and as much outside of it.
ENV VARVE_NODE_NODE_ID=1 \
    VARVE_NODE_STORAGE_DIRECTORIES=/var/lib/varve \
    VARVE_NODE_LISTENERS=public=0.0.0.0:7171@localhost:7171 \
    VARVE_NODE_HTTP_BIND=0.0.0.0:7180 \
    LC_ALL=C.UTF-8

USER varve
VOLUME /var/lib/varve
EXPOSE 7171 7172 7173 7180
# A node that is told to stop hands over its partitions first; give it 40 s (docker stop --time 40).
STOPSIGNAL SIGTERM
HEALTHCHECK --interval=5s --timeout=5s --start-period=60s --retries=3 CMD ["/opt/varve/container/health"]
ENTRYPOINT ["/opt/varve/container/entrypoint"]
