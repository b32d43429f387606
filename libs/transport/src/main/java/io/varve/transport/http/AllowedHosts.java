// SPDX-License-Identifier: Apache-2.0
package io.varve.transport.http;

import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The Host headers that a listener without TLS and authentication answers. A web page can make a browser send requests to it under the page's own
 * name, by letting that name resolve to the listener's address (DNS rebinding).
 */
public enum AllowedHosts {
    /** Only the names and addresses of loopback. */
    LOOPBACK("([\\w.-]+[.])?localhost|127([.]\\d{1,3}){3}|0[.]0[.]0[.]0|\\[::1]"),
    /** IP addresses, and names that public DNS cannot have, such as Docker's {@code SERVICE} and {@code SERVICE.PROJECT_NETWORK}. */
    LOCAL("([\\w-]+|[\\w.-]+[.](localhost|local|internal|[a-z\\d-]*_[\\w-]*))[.]?|[\\d.]+|\\[[\\da-f:.]+]"),
    ANY("(?s).*");

    private final Pattern header;

    AllowedHosts(String host) {
        header = Pattern.compile("(?i)(" + host + ")(:\\d+)?");
    }

    /** @param hostHeader null for a request without one, which no browser sends */
    public boolean allows(@Nullable String hostHeader) {
        return hostHeader == null || header.matcher(hostHeader).matches();
    }
}
