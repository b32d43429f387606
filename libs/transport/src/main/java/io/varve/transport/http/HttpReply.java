// SPDX-License-Identifier: Apache-2.0
package io.varve.transport.http;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** A response. Its text is encoded by the thread that creates it, and not by the event loop. <i>Immutable.</i> */
public final class HttpReply {
    final int status;
    final Map<String, String> headers;
    final byte[] body;
    final @Nullable HttpStream stream;

    private HttpReply(int status, Map<String, String> headers, byte[] body, @Nullable HttpStream stream) {
        this.stream = stream;
        this.status = status;
        this.headers = headers;
        this.body = body;
    }

    public static HttpReply of(int status, String contentType, String body) {
        return new HttpReply(status, Map.of("Content-Type", contentType), body.getBytes(UTF_8), null);
    }

    /** Returns a response whose memory the handler accounts for. It is chunked unless it is given a Content-Length. */
    public static HttpReply of(int status, String contentType, HttpStream body) {
        return new HttpReply(status, Map.of("Content-Type", contentType), new byte[0], body);
    }

    /** Returns a response of one line of plain text. */
    public static HttpReply text(int status, String line) {
        return of(status, "text/plain", line + "\n");
    }

    public HttpReply with(String header, String value) {
        return with(Map.of(header, value));
    }

    public HttpReply with(Map<String, String> more) {
        Map<String, String> all = new LinkedHashMap<>(headers);
        all.putAll(more);
        return new HttpReply(status, all, body, stream);
    }
}
