// SPDX-License-Identifier: Apache-2.0
package io.varve.transport.http;

import io.netty.channel.Channel;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.QueryStringDecoder;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;

/** The head of a request, and the connection that it arrived on. Its futures complete on the event loop. <i>Thread-safe.</i> */
public final class HttpCall {
    /** Browsers and curl send these bytes as they are, although a URI may not have them. */
    private static final Pattern UNENCODED = Pattern.compile("[\\x80-\\xff\"<>\\[\\\\\\]^`{|}]");

    final CompletableFuture<Boolean> ended = new CompletableFuture<>();
    final CompletableFuture<Void> interrupted = new CompletableFuture<>();

    private final Runnable disconnect;
    private final Channel channel;
    private final HttpRequest head;
    private final URI target;
    private final InetSocketAddress remote;
    private final InetSocketAddress local;
    private final @Nullable SSLSession tls;

    /** @throws IllegalArgumentException if the request's target is not a URI */
    HttpCall(
            Channel channel,
            HttpRequest head,
            InetSocketAddress remote,
            InetSocketAddress local,
            @Nullable SSLSession tls,
            Runnable disconnect) {
        this.disconnect = disconnect;
        this.channel = channel;
        this.head = head;
        this.target = URI.create(UNENCODED
                .matcher(head.uri())
                .replaceAll(raw -> "%%%02X".formatted((int) raw.group().charAt(0))));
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
        return segments(StandardCharsets.UTF_8);
    }

    /** As {@link #segments()}. ISO 8859-1 gives each byte as one character. */
    public List<String> segments(Charset charset) {
        return Stream.of(Objects.requireNonNullElse(target.getRawPath(), "").split("/"))
                .filter(segment -> !segment.isEmpty())
                .map(segment -> QueryStringDecoder.decodeComponent(segment.replace("+", "%2B"), charset))
                .toList();
    }

    /** Returns the decoded parameters of the query. */
    public Map<String, List<String>> parameters() {
        return parameters(StandardCharsets.UTF_8);
    }

    public Map<String, List<String>> parameters(Charset charset) {
        return QueryStringDecoder.builder()
                .charset(charset)
                .semicolonIsNormalChar(true)
                .build(target)
                .parameters();
    }

    public @Nullable String query() {
        return target.getQuery();
    }

    /** Returns the first header of this name, in any case. */
    public @Nullable String header(String name) {
        return head.headers().get(name);
    }

    /** Identifies the connection. Only the server may write to it. */
    public Channel channel() {
        return channel;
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

    /** Runs an action when the request is over, with whether the socket has taken the whole response. */
    public void whenEnded(Consumer<Boolean> action) {
        var unused = ended.thenAccept(action);
    }

    /** Runs an action when the request should stop waiting, because the client has closed its side or the server is stopping. */
    public void whenInterrupted(Runnable action) {
        var unused = interrupted.thenRun(action);
    }

    /** Closes the connection, unless the request is over. */
    public void disconnect() {
        disconnect.run();
    }
}
