// SPDX-License-Identifier: Apache-2.0
package io.varve.transport.http;

import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SequencedMap;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Keeps a server's connections within its limits. It closes those that have waited longest for their clients, because refusing new ones would
 * let stalled clients lock out the health probes. <i>Confined to the server's event loop.</i>
 */
final class HttpConnections {
    /** This many transfers are allowed whatever their size, because one scrape of a large node can exceed the whole limit. */
    private static final int TRANSFERS_MIN = 4;

    final BodyBudget bodies;

    private final HttpLimits limits;

    /** In the order of their last change of phase. */
    private final Set<HttpConnection> open = new LinkedHashSet<>();

    /** The connections with buffers that {@link #bodies} does not count, and their bytes, in the same order. */
    private final SequencedMap<HttpConnection, Integer> holders = new LinkedHashMap<>();

    private long heldBytes;

    HttpConnections(HttpLimits limits) {
        this.limits = limits;
        this.bodies = new BodyBudget(limits.bufferedBytes());
    }

    void opened(HttpConnection connection) {
        open.add(connection);
        if (open.size() > limits.connections()) {
            // A client with many connections loses its own first. Of equal ones, max returns the oldest.
            Map<String, Long> byHost =
                    open.stream().collect(Collectors.groupingBy(HttpConnection::host, Collectors.counting()));
            open.stream()
                    .filter(HttpConnection::waitsForClient)
                    .max(Comparator.comparingLong(one -> byHost.getOrDefault(one.host(), 0L)))
                    .ifPresent(oldest -> oldest.evict("the HTTP port has reached its limit of " + limits.connections()
                            + " connections, and this client was inactive for the longest time"));
        }
    }

    void advanced(HttpConnection connection) {
        if (open.remove(connection)) {
            open.add(connection);
            release(connection);
        }
    }

    void closed(HttpConnection connection) {
        open.remove(connection);
        release(connection);
    }

    /** Notes what a connection buffers now, and closes the oldest holders until the others fit. */
    void holds(HttpConnection connection, int bytes) {
        if (bytes == 0 || !open.contains(connection)) {
            release(connection);
            return;
        }
        heldBytes += bytes - Objects.requireNonNullElse(holders.put(connection, bytes), 0);
        while (heldBytes > limits.bufferedBytes() && holders.size() > TRANSFERS_MIN) {
            holders.firstEntry()
                    .getKey()
                    .evict("the HTTP port has reached its limit of " + limits.bufferedBytes()
                            + " buffered bytes, and this client's transfer was the oldest");
        }
    }

    private void release(HttpConnection connection) {
        heldBytes -= Objects.requireNonNullElse(holders.remove(connection), 0);
    }

    /** Lets each connection end after its current request. */
    void drain() {
        List.copyOf(open).forEach(HttpConnection::drain);
    }
}
