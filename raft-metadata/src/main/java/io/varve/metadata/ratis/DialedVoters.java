// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.ratis;

import java.io.IOException;
import java.net.Socket;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLSession;
import javax.net.ssl.X509ExtendedTrustManager;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.util.ProtoUtils;
import org.jspecify.annotations.Nullable;

/**
 * Closes this voter's connections to a voter whose certificate is revoked. Ratis hides its outbound connections, so this trust manager
 * notes which certificate each address has shown, and has Ratis replace the connections to that address. <i>Thread-safe.</i>
 */
final class DialedVoters extends X509ExtendedTrustManager {
    /** With daily renewals among five voters, the oldest is forgotten long after it has expired. */
    private static final int CERTIFICATES_MAX = 1_000;

    private final RaftTls tls;
    private final Map<X509Certificate, Dialed> byCertificate = new LinkedHashMap<>(); // guarded by this
    private volatile RaftServer.@Nullable Division division; // volatile: set by the starting thread

    /** The holder of one certificate. <i>Guarded by the enclosing instance.</i> */
    private static final class Dialed {
        private final String address;
        private final Set<RaftPeerId> voters = new HashSet<>();
        private @Nullable SSLSession session;
        private Runnable forget = () -> {};

        Dialed(String address) {
            this.address = address;
        }
    }

    DialedVoters(RaftTls tls) {
        this.tls = tls;
    }

    synchronized void attach(RaftServer.Division running) {
        division = running;
        byCertificate.values().forEach(dialed -> dialed.voters.addAll(votersAt(dialed.address)));
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type, SSLEngine engine) throws CertificateException {
        tls.trust().checkServerTrusted(chain, type, engine);
        String address = unbracketed(engine.getPeerHost() + ":" + engine.getPeerPort());
        note(chain[0], address, votersAt(address), engine.getHandshakeSession());
    }

    private synchronized void note(
            X509Certificate certificate, String address, Set<RaftPeerId> voters, SSLSession session) {
        boolean isNew = !byCertificate.containsKey(certificate);
        Dialed dialed = byCertificate.computeIfAbsent(certificate, key -> new Dialed(address));
        // The voter may have left the group by the time that its certificate is revoked.
        dialed.voters.addAll(voters);
        dialed.session = session;
        if (isNew) {
            dialed.forget = tls.admission().admit(certificate, () -> revoked(certificate));
        }
        if (byCertificate.size() > CERTIFICATES_MAX) {
            var oldest = byCertificate.values().iterator();
            oldest.next().forget.run();
            oldest.remove();
        }
    }

    private synchronized void revoked(X509Certificate certificate) {
        Dialed dialed = byCertificate.remove(certificate);
        if (dialed == null) {
            return;
        }
        dialed.forget.run();
        if (dialed.session != null) {
            dialed.session.invalidate(); // A resumed session would skip the check of the certificate.
        }
        RaftServer.Division running = division;
        if (running != null) {
            dialed.voters.addAll(votersAt(dialed.address));
            var rpc = running.getRaftServer().getServerRpc();
            // Ratis blocks for up to six seconds while it closes a voter's connections.
            Thread.ofPlatform()
                    .name("raft-revocation")
                    .daemon()
                    .start(() -> dialed.voters.forEach(
                            voter -> rpc.handleException(voter, new IOException("its certificate is revoked"), true)));
        }
    }

    /** A voter that is being added is not in the group yet, and only among the leader's followers. */
    private Set<RaftPeerId> votersAt(String address) {
        RaftServer.Division running = division;
        Set<RaftPeerId> voters = new HashSet<>();
        if (running != null) {
            Stream<RaftPeer> followers =
                    running.getInfo().getRoleInfoProto().getLeaderInfo().getFollowerInfoList().stream()
                            .map(follower -> ProtoUtils.toRaftPeer(follower.getId()));
            Stream.concat(running.getGroup().getPeers().stream(), followers)
                    .filter(peer -> peer.getAddress() != null
                            && unbracketed(peer.getAddress()).equalsIgnoreCase(address))
                    .forEach(peer -> voters.add(peer.getId()));
        }
        return voters;
    }

    private static String unbracketed(String address) {
        return address.replace("[", "").replace("]", "");
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type, Socket socket) throws CertificateException {
        tls.trust().checkServerTrusted(chain, type, socket);
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type) throws CertificateException {
        tls.trust().checkServerTrusted(chain, type);
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type, SSLEngine engine) throws CertificateException {
        tls.trust().checkClientTrusted(chain, type, engine);
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type, Socket socket) throws CertificateException {
        tls.trust().checkClientTrusted(chain, type, socket);
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type) throws CertificateException {
        tls.trust().checkClientTrusted(chain, type);
    }

    @Override
    public X509Certificate[] getAcceptedIssuers() {
        return tls.trust().getAcceptedIssuers();
    }
}
