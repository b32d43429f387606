// SPDX-License-Identifier: Apache-2.0
package io.varve.node.peer;

import java.security.Security;

/**
 * Shortens DNS caching. By default, Java and gRPC each cache an address for 30 seconds, which adds up, and Java caches a failed lookup for 10. But a
 * replaced container has a new address at once, and its name does not resolve while it is down.
 */
public final class NameLookups {

    private static final String TTL = "networkaddress.cache.ttl";
    /** The legacy property, which Java reads only if the security property is not set. */
    private static final String LEGACY_TTL = "sun.net.inetaddr.ttl";

    private static final String NEGATIVE_TTL = "networkaddress.cache.negative.ttl";
    private static final String DEFAULT_NEGATIVE_TTL_SECONDS = "10";
    /** In seconds. It limits the rate of DNS queries for a node that is down. */
    private static final String TTL_SECONDS = "1";

    private NameLookups() {}

    /** Sets the cache times, except those that the operator has set. It must be called before the process's first lookup. */
    public static void shortenCaching() {
        if (Security.getProperty(TTL) == null && System.getProperty(LEGACY_TTL) == null) {
            Security.setProperty(TTL, TTL_SECONDS);
        }
        if (DEFAULT_NEGATIVE_TTL_SECONDS.equals(Security.getProperty(NEGATIVE_TTL))) {
            Security.setProperty(NEGATIVE_TTL, TTL_SECONDS);
        }
        if (System.getProperty(TTL) == null) { // gRPC reads the system property. Its cache only adds to Java's.
            System.setProperty(TTL, "0");
        }
    }
}
