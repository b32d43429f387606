// SPDX-License-Identifier: Apache-2.0
package io.varve.node.console;

import com.google.common.net.HostAndPort;
import io.varve.transport.LoopbackHost;
import java.net.InetAddress;
import java.util.Locale;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Rejects requests from other sites, and from other machines unless they are allowed. Another site's page can make a browser send requests here,
 * even under its own host name (DNS rebinding). <i>Thread-safe.</i>
 *
 * @param certified tests whether the node's certificate covers a host name; null without {@code security: on}
 * @param isRemote whether requests may come from addresses other than loopback; Host and Origin are checked either way
 */
public record SameSite(@Nullable Predicate<String> certified, boolean isRemote) {
    /** Returns why the request is refused, or an empty text. The Host header may name any port, because a tunnel has its own. */
    String refusal(InetAddress from, @Nullable String host, @Nullable String origin) {
        if (!isRemote && !from.isLoopbackAddress()) {
            return "this console accepts requests only from the node's loopback; use a tunnel, or see"
                    + " console.clients in docs/console.md";
        }
        String name = hostName(host);
        if (!LoopbackHost.is(name) && (certified == null || name.isEmpty() || !certified.test(name))) {
            return "the Host header of this request does not name this node; open the console "
                    + (certified == null ? "at localhost" : "at a host name in the node's certificate");
        }
        if (origin != null && !origin.equalsIgnoreCase((certified == null ? "http://" : "https://") + host)) {
            return "the Origin header of this request names another site; open the console at the node's own address";
        }
        return "";
    }

    /** Returns an empty text for a missing or malformed header. */
    private static String hostName(@Nullable String header) {
        try {
            return header == null
                    ? ""
                    : HostAndPort.fromString(header).getHost().toLowerCase(Locale.ROOT);
        } catch (IllegalArgumentException e) {
            return "";
        }
    }
}
