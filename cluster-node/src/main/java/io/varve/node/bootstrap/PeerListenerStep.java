// SPDX-License-Identifier: Apache-2.0
package io.varve.node.bootstrap;

import io.varve.metadata.ratis.RaftTls;
import io.varve.node.config.HostPort;
import io.varve.node.config.MemoryPlan;
import io.varve.node.config.NodeConfig;
import io.varve.node.config.VoterAddress;
import io.varve.node.feature.NodeStep;
import io.varve.node.peer.PeerChannels;
import io.varve.node.peer.PeerListener;
import io.varve.node.push.PushSettings;
import io.varve.proto.Release;
import io.varve.transport.ChannelFactory;
import io.varve.transport.ChannelSettings;
import io.varve.transport.ClientTrust;
import io.varve.transport.ConnectionBudget;
import io.varve.transport.PeerTls;
import java.io.IOException;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Opens the peer port and the channels to other nodes. It starts before the quorum, whose voters use both during their start. */
final class PeerListenerStep implements NodeStep {

    private static final String SETTING = "peer.bind";

    /** The metadata delta of one command is sent as one message, and may cover every partition. */
    private static final int DELTA_BYTES = 64 << 20;

    private final NodeConfig config;
    private final AddressesStep addresses;
    private final ThreadsStep threads;
    private final CertificateStep certificate;
    private final OpenFiles openFiles;
    private @Nullable PeerListener listener;
    private @Nullable PeerChannels channels;

    PeerListenerStep(
            NodeConfig config,
            AddressesStep addresses,
            ThreadsStep threads,
            CertificateStep certificate,
            OpenFiles openFiles) {
        this.openFiles = openFiles;
        this.config = config;
        this.addresses = addresses;
        this.threads = threads;
        this.certificate = certificate;
    }

    @Override
    public String name() {
        return "peer listener";
    }

    @Override
    public void start() throws StartFailure {
        HostPort bind = addresses.peer();
        try {
            listener = PeerListener.start(
                    Addresses.resolve(SETTING, bind),
                    threads.network(),
                    PushSettings.maxMessageBytes(MemoryPlan.BATCH_BYTES_MAX),
                    tls(),
                    openFiles.peerPort());
        } catch (IOException e) {
            throw Addresses.failure(SETTING, bind, e);
        }
        ChannelSettings settings = ChannelSettings.forMessagesUpTo(
                Math.max(MemoryPlan.BATCH_BYTES_MAX, DELTA_BYTES), "varve-node/" + Release.VERSION);
        ClientTrust trust = tls().forChannels().orElse(null);
        channels = new PeerChannels(
                new ChannelFactory(threads.network(), settings, trust),
                new ChannelFactory(threads.control(), settings, trust),
                addresses.quorum().voters().stream()
                        .collect(Collectors.toMap(VoterAddress::nodeId, VoterAddress::peer)));
    }

    /** Returns the running listener. A service that is added to it receives calls at once. */
    PeerListener listener() {
        return Objects.requireNonNull(listener);
    }

    PeerChannels channels() {
        return Objects.requireNonNull(channels);
    }

    PeerTls tls() {
        return certificate.forPeers();
    }

    RaftTls raftTls() {
        PeerTls tls = tls();
        ConnectionBudget budget = openFiles.raftPort();
        return new RaftTls(
                tls.keys(),
                tls.trust(),
                tls.dials(),
                tls::refusal,
                tls.revocations()::admit,
                client -> budget.tryAcquire(client) ? Optional.of(budget::release) : Optional.empty());
    }

    @Override
    public void stop() throws InterruptedException {
        if (channels != null) {
            channels.close();
        }
        if (listener != null) {
            listener.close();
        }
    }
}
