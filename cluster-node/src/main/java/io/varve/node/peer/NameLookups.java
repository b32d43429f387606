// SPDX-License-Identifier: Apache-2.0
package io.varve.node.peer;

import java.security.Security;

/**
 * Shortens DNS caching. By default, Java and gRPC each cache an address for 30 seconds, which adds up, and Java caches a failed lookup for 10. But a
 * replaced container has a new address at once, and its name does not resolve while it is down.
 */
public final class NameLookups {

    private static final String KNOWN = "networkaddress.cache.ttl";
    /** The legacy property, which Java reads only if the security property is not set. */
    private static final String OLD_KNOWN = "sun.net.inetaddr.ttl";

    private static final String UNKNOWN = "networkaddress.cache.negative.ttl";
    private static final String JAVAS_DEFAULT_FOR_UNKNOWN = "10";
    /** In seconds. It limits the rate of DNS queries for a node that is down. */
    private static final String SOON = "1";

    private NameLookups() {}

    /** Sets the cache times, except those that the operator has set. It must be called before the process's first lookup. */
    public static void forgetSoon() {
        if (Security.getProperty(KNOWN) == null && System.getProperty(OLD_KNOWN) == null) {
            Security.setProperty(KNOWN, SOON);
        }
        if (JAVAS_DEFAULT_FOR_UNKNOWN.equals(Security.getProperty(UNKNOWN))) {
            Security.setProperty(UNKNOWN, SOON);
        }
        if (System.getProperty(KNOWN) == null) { // gRPC reads the system property. Its cache only adds to Java's.
            System.setProperty(KNOWN, "0");
        }
    }
}
