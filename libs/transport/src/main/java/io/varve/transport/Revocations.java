// SPDX-License-Identifier: Apache-2.0
package io.varve.transport;

import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.ssl.SslHandler;
import java.security.cert.X509Certificate;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/** Certificates that open nothing any more, and the connections of other nodes that end when theirs becomes one. *Thread-safe.* */
public final class Revocations {

    private final Map<Runnable, String> standing = new ConcurrentHashMap<>(); // what closes each, and its serial number
    private volatile Set<String> revoked = Set.of();

    /** As the metadata have it. */
    public static String serial(X509Certificate certificate) {
        return certificate.getSerialNumber().abs().toString(16);
    }

    /** @param serials all of them; the set does not change */
    public void update(Set<String> serials) {
        revoked = serials;
        standing.forEach(this::closeIfRevoked);
    }

    public boolean has(X509Certificate certificate) {
        return revoked.contains(serial(certificate));
    }

    /** Closes a connection, inbound or outbound, when the certificate of its other side is revoked. Its pipeline must have TLS. */
    void watch(Channel channel) {
        SslHandler ssl = channel.pipeline().get(SslHandler.class);
        var unused = ssl.handshakeFuture().addListener(handshake -> {
            if (handshake.isSuccess()) {
                Runnable gone = admit(
                        ClientCertificates.shown(ssl.engine().getSession()).get(0), () -> closeAtOnce(channel));
                var unusedToo = channel.closeFuture().addListener(closed -> gone.run());
            }
        });
    }

    /** Bypasses HTTP/2, whose graceful shutdown waits for open streams, and those between nodes never end. */
    private static void closeAtOnce(Channel channel) {
        ChannelHandlerContext tls = channel.pipeline().context(SslHandler.class);
        var unused = tls == null ? channel.close() : tls.close();
    }

    /** Runs {@code close} when the certificate is revoked, or now if it is. Returns the action that stops watching. */
    public Runnable admit(X509Certificate certificate, Runnable close) {
        String serial = serial(certificate);
        standing.put(close, serial);
        closeIfRevoked(close, serial);
        return () -> standing.remove(close);
    }

    private void closeIfRevoked(Runnable close, String serial) {
        if (revoked.contains(serial)) {
            close.run();
        }
    }
}
