// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.clients;

import io.varve.proto.v1.ClientIdentity;
import java.util.ArrayList;
import java.util.List;

/** One connection in the {@link ClientDirectory}. A proxy's connection can carry the requests of several clients. <i>Thread-safe.</i> */
public final class ClientConnection implements AutoCloseable {
    private static final int CLIENTS_MAX = 8;
    private static final int ID_CHARS_MAX = 128;
    private static final int SOFTWARE_CHARS_MAX = 40;

    private record Seen(String principal, String clientId, String software, ClientActivity activity) {}

    private final ClientDirectory directory;
    private final String protocol;
    private final List<Seen> seen = new ArrayList<>(1); // guarded by this, as is the next
    private boolean isClosed;

    ClientConnection(ClientDirectory directory, String protocol) {
        this.directory = directory;
        this.protocol = protocol;
    }

    /**
     * Returns where the traffic of a request is counted.
     *
     * @param software as in a User-Agent header, {@code NAME/VERSION}; empty if the client named none
     */
    public synchronized ClientActivity track(String principal, String host, String id, String software) {
        String clientId = shortened(id, ID_CHARS_MAX);
        String product = shortened(software, 2 * SOFTWARE_CHARS_MAX);
        for (Seen one : seen) {
            if (one.clientId.equals(clientId) && one.principal.equals(principal) && one.software.equals(product)) {
                return one.activity;
            }
        }
        if (seen.size() == CLIENTS_MAX) {
            seen.removeFirst().activity.detached();
        }
        String[] parts = product.split(" ", 2)[0].split("/", 2);
        ClientActivity activity = directory.attach(ClientIdentity.newBuilder()
                .setProtocol(protocol)
                .setPrincipal(principal)
                .setHost(host)
                .setClientId(clientId)
                .setSoftware(shortened(parts[0], SOFTWARE_CHARS_MAX))
                .setSoftwareVersion(parts.length > 1 ? shortened(parts[1], SOFTWARE_CHARS_MAX) : "")
                .build());
        if (isClosed) { // The login has outlasted the connection.
            activity.detached();
        } else {
            seen.add(new Seen(principal, clientId, product, activity));
        }
        return activity;
    }

    private static String shortened(String text, int chars) {
        return text.length() <= chars ? text : text.substring(0, chars);
    }

    @Override
    public synchronized void close() {
        isClosed = true;
        seen.forEach(one -> one.activity.detached());
        seen.clear();
    }
}
