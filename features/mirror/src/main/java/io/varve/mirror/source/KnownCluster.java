// SPDX-License-Identifier: Apache-2.0
package io.varve.mirror.source;

import io.varve.mirror.api.SourceFailure.Reason;
import java.util.Collection;
import java.util.Map;
import java.util.TreeMap;
import org.apache.kafka.common.message.MetadataResponseData;
import org.jspecify.annotations.Nullable;

/** The source's cluster id, and its brokers as the latest Metadata response listed them. <i>Confined to the link's thread.</i> */
final class KnownCluster {
    /** This bounds the connections of a link. */
    private static final int BROKERS_MAX = 500;

    private static final int ID_CHARS_MAX = 200;

    private @Nullable String id;
    private Map<Integer, Endpoint> brokers = Map.of();
    private boolean bootstrapIsLoopback;

    /** @param id null to accept the first that a broker reports */
    KnownCluster(@Nullable String id) {
        this.id = id;
    }

    Collection<Endpoint> brokers() {
        return brokers.values();
    }

    @Nullable
    Endpoint broker(int brokerId) {
        return brokers.get(brokerId);
    }

    /** Returns whether a bootstrap address has resolved to a loopback address (X3). */
    boolean bootstrapIsLoopback() {
        return bootstrapIsLoopback;
    }

    void noteLoopbackBootstrap() {
        bootstrapIsLoopback = true;
    }

    /** Forgets what was learned through the previous bootstrap addresses. The cluster id stays. */
    void forgetAddresses() {
        brokers = Map.of();
        bootstrapIsLoopback = false;
    }

    /**
     * Takes the brokers from a response, and returns the cluster id.
     *
     * @throws SourceException if the response is from another cluster or is unusable
     */
    String accept(MetadataResponseData response, Endpoint from) {
        String reported = response.clusterId();
        if (reported == null || reported.isEmpty() || response.brokers().isEmpty()) {
            throw new SourceException(
                    Reason.UNAVAILABLE, from + " reports no cluster id or no brokers: it may still be starting");
        }
        if (id != null && !id.equals(reported)) { // X3
            throw new SourceException(
                    Reason.WRONG_CLUSTER,
                    from + " belongs to cluster " + Failures.quote(reported) + ", but the link's source is cluster "
                            + Failures.quote(id) + ": correct "
                            + (from.isBootstrap() ? "the bootstrap address" : "the source's advertised.listeners"));
        }
        if (reported.length() > ID_CHARS_MAX) {
            throw new SourceException(
                    Reason.MALFORMED,
                    from + " reports a cluster id of " + reported.length() + " characters, but the limit is "
                            + ID_CHARS_MAX);
        }
        if (response.brokers().size() > BROKERS_MAX) {
            throw new SourceException(
                    Reason.OVERSIZED,
                    from + " lists " + response.brokers().size() + " brokers, but a link supports " + BROKERS_MAX);
        }
        Map<Integer, Endpoint> listed = new TreeMap<>();
        for (var broker : response.brokers()) {
            var endpoint = new Endpoint(broker.nodeId(), broker.host(), broker.port());
            if (broker.nodeId() < 0 || !endpoint.isValid()) {
                throw new SourceException(
                        Reason.MALFORMED,
                        from + " lists broker " + broker.nodeId() + " at the invalid address \""
                                + Failures.quote(broker.host()) + ":" + broker.port()
                                + "\": correct the source's advertised.listeners");
            }
            listed.put(broker.nodeId(), endpoint);
        }
        id = reported;
        brokers = listed;
        return reported;
    }
}
