// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.local;

import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.io.InputStream;
import java.net.HttpURLConnection;
import java.util.Locale;
import java.util.stream.Collectors;

/** The state of a local node, according to its process and its readiness endpoint. */
enum NodeState {
    /** The node accepts requests. */
    READY,
    /** The process is running, but the node is starting, stopping or unhealthy. */
    NOT_READY,
    STOPPED;

    private static final int TIMEOUT_MILLIS = 5_000;

    static NodeState of(LocalNode node, LocalSecurity security) {
        if (!node.isAlive()) {
            return STOPPED;
        }
        return isReady(node.addresses(), security) ? READY : NOT_READY;
    }

    private static boolean isReady(NodeAddresses addresses, LocalSecurity security) {
        try {
            return ask(addresses, security).getResponseCode() == HttpURLConnection.HTTP_OK;
        } catch (IOException e) {
            return false;
        }
    }

    private static HttpURLConnection ask(NodeAddresses addresses, LocalSecurity security) throws IOException {
        HttpURLConnection connection = security.connect(addresses.httpPort(), "/health/ready");
        connection.setConnectTimeout(TIMEOUT_MILLIS);
        connection.setReadTimeout(TIMEOUT_MILLIS);
        return connection;
    }

    /** Returns the problems that the readiness endpoint reports, each preceded by a semicolon, or an empty string. */
    static String problems(LocalNode node, LocalSecurity security) {
        try (InputStream answer = ask(node.addresses(), security).getErrorStream()) {
            return answer == null
                    ? ""
                    : new ObjectMapper()
                            .readTree(answer).path("problems").findValuesAsText("message").stream()
                                    .map(message -> "; " + message)
                                    .collect(Collectors.joining());
        } catch (IOException e) {
            return "";
        }
    }

    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }
}
