// SPDX-License-Identifier: Apache-2.0
package io.varve.transport;

import java.security.cert.X509Certificate;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import javax.net.ssl.SSLSession;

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

    /** Returns what is to be run when the connection is gone. */
    public Runnable admit(SSLSession session, Runnable close) {
        String serial = serial(ClientCertificates.shown(session).get(0));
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
