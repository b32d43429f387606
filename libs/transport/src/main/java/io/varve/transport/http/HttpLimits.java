// SPDX-License-Identifier: Apache-2.0
package io.varve.transport.http;

import io.varve.transport.ConnectionBudget;
import java.time.Duration;

/**
 * The bounds of an {@link HttpServer}.
 *
 * @param connections the number of open connections
 * @param bufferedBytes the memory for large request bodies, and separately for all other buffers
 * @param transferTimeout how long a client may take to send a request, and to read a response
 * @param idleTimeout how long a connection may wait for the next request, and for the handler
 */
public record HttpLimits(int connections, int bufferedBytes, Duration transferTimeout, Duration idleTimeout) {
    static final HttpLimits DEFAULT = new HttpLimits(256, 16 << 20, Duration.ofSeconds(10), Duration.ofSeconds(30));
    /** For a listener of applications, of which there are more than of browsers and probes. */
    public static final HttpLimits LISTENER =
            new HttpLimits(512, 8 << 20, Duration.ofSeconds(10), Duration.ofSeconds(60));

    /** Leaves half of the budget to new connections, so that inactive ones are closed before the budget refuses a probe. */
    public HttpLimits within(ConnectionBudget budget) {
        return new HttpLimits(Math.min(connections, budget.max() / 2), bufferedBytes, transferTimeout, idleTimeout);
    }
}
