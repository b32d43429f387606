// SPDX-License-Identifier: Apache-2.0
package io.varve.transport.http;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.LinkedHashMap;
import java.util.Map;

/** A response. Its text is encoded by the thread that creates it, and not by the event loop. <i>Immutable.</i> */
public final class HttpReply {
    final int status;
    final Map<String, String> headers;
    final byte[] body;

    private HttpReply(int status, Map<String, String> headers, byte[] body) {
        this.status = status;
        this.headers = headers;
        this.body = body;
    }

    public static HttpReply of(int status, String contentType, String body) {
        return new HttpReply(status, Map.of("Content-Type", contentType), body.getBytes(UTF_8));
    }

    /** Returns a response of one line of plain text. */
    public static HttpReply text(int status, String line) {
        return of(status, "text/plain", line + "\n");
    }

    public HttpReply with(String header, String value) {
        Map<String, String> all = new LinkedHashMap<>(headers);
        all.put(header, value);
        return new HttpReply(status, all, body);
    }
}
