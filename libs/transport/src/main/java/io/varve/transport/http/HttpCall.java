// SPDX-License-Identifier: Apache-2.0
package io.varve.transport.http;

import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.QueryStringDecoder;
import java.net.InetSocketAddress;
import java.net.URI;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;

/** The head of a request, and the connection that it arrived on. <i>Immutable.</i> */
public final class HttpCall {
    private final HttpRequest head;
    private final URI target;
    private final InetSocketAddress remote;
    private final InetSocketAddress local;
    private final @Nullable SSLSession tls;

    /** @throws IllegalArgumentException if the request's target is not a URI */
    HttpCall(HttpRequest head, InetSocketAddress remote, InetSocketAddress local, @Nullable SSLSession tls) {
        this.head = head;
        this.target = URI.create(head.uri());
        this.remote = remote;
        this.local = local;
        this.tls = tls;
    }

    public String method() {
        return head.method().name();
    }

    /** Returns the decoded path, which is not normalized. */
    public String path() {
        return Objects.requireNonNullElse(target.getPath(), "");
    }

    /** Returns the non-empty segments of the path. It is split before it is decoded, so a segment may contain a slash. */
    public List<String> segments() {
        return Stream.of(Objects.requireNonNullElse(target.getRawPath(), "").split("/"))
                .filter(segment -> !segment.isEmpty())
                .map(segment -> QueryStringDecoder.decodeComponent(segment.replace("+", "%2B")))
                .toList();
    }

    /** Returns the decoded parameters of the query. */
    public Map<String, List<String>> parameters() {
        return new QueryStringDecoder(target).parameters();
    }

    public @Nullable String query() {
        return target.getQuery();
    }

    /** Returns the first header of this name, in any case. */
    public @Nullable String header(String name) {
        return head.headers().get(name);
    }

    public InetSocketAddress remote() {
        return remote;
    }

    public InetSocketAddress local() {
        return local;
    }

    /** Returns null for a connection without TLS. */
    public @Nullable SSLSession tls() {
        return tls;
    }
}
