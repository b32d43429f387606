// SPDX-License-Identifier: Apache-2.0
package io.varve.mirror.source;

import io.varve.mirror.api.SourceMetadata;
import java.util.Optional;
import java.util.regex.Pattern;
import org.apache.kafka.common.utils.Utils;

/**
 * An address to connect to.
 *
 * @param broker the id of the broker that advertises it, or {@link #BOOTSTRAP}
 */
record Endpoint(int broker, String host, int port) {
    static final int BOOTSTRAP = -1;

    private static final int PORT_MAX = 65_535;
    private static final Pattern HOST = Pattern.compile("[\\w.:%-]{1,255}");

    /** As in Kafka, a listener name such as {@code PLAINTEXT://} may precede the address. */
    static Optional<Endpoint> parseBootstrap(String text) {
        try {
            return Optional.ofNullable(Utils.getPort(text))
                    .map(port -> new Endpoint(BOOTSTRAP, Utils.getHost(text), port))
                    .filter(Endpoint::isValid);
        } catch (NumberFormatException e) {
            return Optional.empty();
        }
    }

    boolean isValid() {
        return HOST.matcher(host).matches() && port > 0 && port <= PORT_MAX;
    }

    boolean isBootstrap() {
        return broker == BOOTSTRAP;
    }

    SourceMetadata.Broker toBroker() {
        return new SourceMetadata.Broker(broker, host, port);
    }

    /** Returns what an operator should correct if this address cannot be used. */
    String remedy() {
        return isBootstrap()
                ? "check the bootstrap address, and that the broker is running"
                : "check that the broker is running, and that the source's advertised.listeners names an address that every node can reach";
    }

    @Override
    public String toString() {
        return (isBootstrap() ? "the source at " : "source broker " + broker + " at ")
                + toBroker().address();
    }
}
