# SPDX-License-Identifier: Apache-2.0
# Builds an image with a Varve node and the varve command, from a checkout or from an unpacked release archive:
#   docker build -t varve .
# The base can be any image with Java 25 or later and bash. If Varve is already built, nothing else is downloaded.
ARG BASE_IMAGE=eclipse-temurin:25-jre

# Begin of the build stage. The copy of this file in a release archive omits it.
# The stage uses the output of ./mvnw -Dquickly package if it exists. Otherwise it builds the sources, and first installs a
# JDK and Maven with apt-get if its image lacks them. That image defaults to the base, so that no second image is pulled.
ARG BUILD_IMAGE
FROM ${BUILD_IMAGE:-$BASE_IMAGE} AS build
ARG TREE=distribution/target/varve
COPY . /src/
RUN /src/distribution/src/build/image-tree "${TREE}" /installation
# End of the build stage.

FROM ${BASE_IMAGE}
COPY --from=build /installation /opt/varve/
# Creates the varve user, the storage directory, the mount point of a remote store, and the start-up caches.
# Group 0 may write to both directories, because OpenShift runs a container as an arbitrary user in that group.
RUN groupadd --gid 7171 varve \
    && useradd --uid 7171 --gid varve --no-create-home --home-dir /var/lib/varve --shell /usr/sbin/nologin varve \
    && install -d -o varve -g 0 -m 0770 /var/lib/varve /var/lib/varve-remote \
    && install -D -m 0644 /opt/varve/container/node.yaml /etc/varve/node.yaml \
    && ln -s /opt/varve/bin/varve /usr/local/bin/varve \
    && find /opt/varve ! -perm -o=r -exec chmod a+rX {} + \
    && /opt/varve/lib/make-archives /opt/varve/archives

# The copy of this file in a release archive has the real values.
ARG VERSION=unknown
ARG COMMIT=unknown
LABEL org.opencontainers.image.title="Varve" \
    org.opencontainers.image.description="A replicated distributed commit log" \
    org.opencontainers.image.licenses="Apache-2.0" \
    org.opencontainers.image.version="${VERSION}" \
    org.opencontainers.image.revision="${COMMIT}"

# Every node setting can be given as a VARVE_NODE_* variable. These defaults run a single node that clients on the host
# reach at localhost:7171. The heap follows the container's memory limit. Without a limit, the node has 256 MiB of heap
# and 256 MiB of direct memory.
ENV VARVE_NODE_NODE_ID=1 \
    VARVE_NODE_STORAGE_DIRECTORIES=/var/lib/varve \
    VARVE_NODE_LISTENERS=public=0.0.0.0:7171@localhost:7171 \
    VARVE_NODE_HTTP_BIND=0.0.0.0:7180 \
    LC_ALL=C.UTF-8

# Kubernetes can verify runAsNonRoot only for a numeric user.
USER 7171
VOLUME /var/lib/varve
EXPOSE 7171 7172 7173 7180
# A graceful shutdown transfers partition leadership first. Allow 40 s for it (docker stop --time 40).
STOPSIGNAL SIGTERM
HEALTHCHECK --interval=5s --timeout=5s --start-period=60s --retries=3 CMD ["/opt/varve/container/health"]
ENTRYPOINT ["/opt/varve/container/entrypoint"]
