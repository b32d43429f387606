// SPDX-License-Identifier: Apache-2.0
package io.varve.transport.http;

import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Keeps a server's connections within its limits. It closes those that have waited longest for their clients, because refusing new ones would
 * let stalled clients lock out the health probes. <i>Confined to the server's event loop.</i>
 */
final class HttpConnections {
    /** This many transfers are allowed whatever their size, because one scrape of a large node can exceed the whole limit. */
    private static final int TRANSFERS_MIN = 4;

    private final HttpLimits limits;

    /** In the order of their last change of phase. */
    private final Set<HttpConnection> open = new LinkedHashSet<>();

    private long handledBytes;

    HttpConnections(HttpLimits limits) {
        this.limits = limits;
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
        }
    }

    void closed(HttpConnection connection) {
        open.remove(connection);
    }

    /** Closes the oldest transfers until the others fit. */
    void limitTransfers() {
        List<HttpConnection> transfers =
                open.stream().filter(one -> one.transferBytes() > 0).toList();
        long bytes = transfers.stream().mapToLong(HttpConnection::transferBytes).sum();
        for (int i = 0; bytes > limits.bufferedBytes() && i < transfers.size() - TRANSFERS_MIN; i++) {
            bytes -= transfers.get(i).transferBytes();
            transfers
                    .get(i)
                    .evict("the HTTP port has reached its limit of " + limits.bufferedBytes()
                            + " buffered bytes, and this client's transfer was the oldest");
        }
    }

    /** Returns whether a handler may be given a body of this size. If so, {@link #release} must follow when the handler has finished. */
    boolean reserve(int bodyBytes) {
        if (handledBytes + bodyBytes > limits.bufferedBytes()) {
            return false;
        }
        handledBytes += bodyBytes;
        return true;
    }

    void release(int bodyBytes) {
        handledBytes -= bodyBytes;
    }
}
