// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.ratis;

import com.google.common.net.HostAndPort;
import io.varve.metadata.machine.MetadataMachine;
import io.varve.metadata.ratis.RaftStartException.Kind;
import io.varve.storage.file.DescriptorShortage;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.io.ObjectInputFilter;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.SocketException;
import java.nio.channels.UnresolvedAddressException;
import java.nio.file.Files;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import org.apache.ratis.protocol.RaftGroup;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.storage.RaftStorage.StartupOption;
import org.apache.ratis.util.AtomicFileOutputStream;
import org.apache.ratis.util.ExitUtils;

/**
 * Starts a voter. Only the start that forms the quorum uses the configured voters. A joining voter learns them from the leader, and later starts
 * read them from the log, so a configuration file cannot split the quorum.
 */
final class RatisStart {

    /** A deserialization filter that allows only the classes needed by Ratis' exceptions and by JMX. */
    private static final String SERIAL_FILTER =
            "maxdepth=64;maxbytes=4194304;java.**;javax.management.**;org.apache.ratis.**;io.varve.**;!*";

    static {
        // Without this setting, Ratis logs a performance warning at each start.
        System.setProperty("org.apache.ratis.thirdparty.io.netty.allocator.useCacheForAllThreads", "false");
        // Voters use the JDK's TLS, but Ratis would still load its own BoringSSL, which is linked against glibc's
        // loader.
        System.setProperty("org.apache.ratis.thirdparty.io.netty.handler.ssl.noOpenSsl", "true");
        // Ratis exits the process when it cannot bind, and on an uncaught exception in any thread. That decision
        // belongs to the node.
        var handler = Thread.getDefaultUncaughtExceptionHandler();
        ExitUtils.disableSystemExit();
        Thread.setDefaultUncaughtExceptionHandler(handler);
        // Ratis deserializes the Java exceptions that a remote server returns.
        if (ObjectInputFilter.Config.getSerialFilter() == null) {
            ObjectInputFilter.Config.setSerialFilter(ObjectInputFilter.Config.createFilter(SERIAL_FILTER));
        }
    }

    private RatisStart() {}

    static RatisQuorum start(RaftSettings settings) {
        try {
            var directory = RaftDirectory.open(
                    settings.directory(), settings.identity(), settings.tuning().freeSpaceMinBytes());
            return start(settings, directory);
        } catch (IOException e) {
            throw failed(settings, e);
        }
    }

    /** The directory is closed with the voter, or at once if it does not start. */
    static RatisQuorum start(RaftSettings settings, RaftDirectory directory) {
        try {
            try {
                return startIn(settings, directory);
            } catch (IOException | RuntimeException e) {
                directory.close();
                throw e;
            }
        } catch (IOException e) {
            throw failed(settings, e);
        }
    }

    private static RatisQuorum startIn(RaftSettings settings, RaftDirectory directory) throws IOException {
        var address = new InetSocketAddress(settings.bindHost(), settings.bindPort());
        bindBriefly(address); // Fails early, because Ratis would log a stack trace.
        VoterNames.use();
        directory.removeUnusedGroup();
        boolean again = directory.hasGroup();
        if (again) {
            new LogTailCheck(directory, RatisProperties.MAX_ENTRY_BYTES).run();
            RaftCheck.beforeStart(directory);
            // Ratis would refuse to start if its copy of the first voters, which has no checksum, differed from ours.
            Files.deleteIfExists(directory.current().resolve("raft-meta.bootstrap"));
        }
        var group = RaftGroupId.valueOf(settings.identity().clusterId());
        var listeners = new Listeners();
        var stateMachine = new MetaStateMachine(new MetadataMachine(), listeners, directory);
        var filter = new AppendFilter(listeners::fatal);
        // Each voter has its own thread group, so that RatisShutdown does not interrupt another voter's threads.
        var name = directory.voterName();
        var threads = new ThreadGroup("raft-" + name);
        var gate = new RequestGate(name, listeners::fatal);
        listeners.add(gate);
        AtomicFileOutputStream.watch(directory.current(), listeners::fatal);
        var parameters = DurableVotes.parameters(gate, stateMachine.logNames(), filter);
        var dialed = settings.tls().map(tls -> RatisTls.add(tls, parameters));
        var builder = RaftServer.newBuilder()
                .setServerId(RaftPeerId.valueOf(name))
                .setGroup(
                        directory.isFormation() ? RaftGroup.valueOf(group, peers(settings)) : RaftGroup.valueOf(group))
                .setStateMachine(stateMachine)
                .setProperties(RatisProperties.of(settings, isSole(settings, directory)))
                .setParameters(parameters)
                .setOption(again ? StartupOption.RECOVER : StartupOption.FORMAT)
                .setThreadGroup(threads);
        RaftServer server;
        try {
            server = within(threads, () -> start(builder, group, stateMachine));
        } catch (ExecutionException e) {
            throw failed(settings, e);
        }
        var division = server.getDivision(group);
        filter.compareWith(division);
        dialed.ifPresent(voters -> voters.attach(division));
        var shutdown = new RatisShutdown(division, threads, address);
        var parts = new RatisQuorum.Parts(
                stateMachine, listeners, directory, shutdown, filter, gate, new AbandonedElection(threads));
        return new RatisQuorum(division, parts, settings.tuning());
    }

    private static boolean isSole(RaftSettings settings, RaftDirectory directory) {
        var voters = directory.voters();
        return voters.isKnown()
                ? voters.voters().size() == 1 && voters.contains(directory.voterName())
                : settings.initialVoters().size() <= 1;
    }

    private static RaftServer start(RaftServer.Builder builder, RaftGroupId group, MetaStateMachine stateMachine)
            throws IOException {
        var server = builder.build();
        try {
            server.start();
            if (!server.getDivision(group).getInfo().isAlive()) {
                throw new IOException("the Raft division did not start");
            }
            return server;
        } catch (IOException | RuntimeException e) {
            stateMachine.expectClose();
            server.close();
            throw e;
        }
    }

    /** Runs the work in a thread group, which all threads that it creates inherit. */
    private static <T> T within(ThreadGroup threads, Callable<T> work) throws IOException, ExecutionException {
        var task = new FutureTask<>(work);
        var starter = new Thread(threads, task, "raft-start");
        starter.start();
        try {
            return task.get();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException("interrupted while the metadata quorum was starting");
        }
    }

    /** Binds and releases the address, and throws if that fails. */
    static void bindBriefly(InetSocketAddress address) throws IOException {
        try (var probe = new ServerSocket()) {
            probe.setReuseAddress(true);
            probe.bind(address);
        }
    }

    private static List<RaftPeer> peers(RaftSettings settings) {
        return settings.initialVoters().stream()
                .map(v -> RaftPeer.newBuilder()
                        .setId(new VoterId(v.nodeId(), v.directoryId()).peerName())
                        .setAddress(HostAndPort.fromParts(v.host(), v.port()).toString())
                        .build())
                .toList();
    }

    private static RaftStartException failed(RaftSettings settings, Throwable failure) {
        for (Throwable t = failure; t != null; t = t.getCause()) {
            if (t instanceof RaftStartException known) {
                return known;
            }
            if (DescriptorShortage.isCauseOf(t)) {
                return RaftStartException.noDescriptors(failure);
            }
            if (t instanceof SocketException || t instanceof UnresolvedAddressException) {
                return new RaftStartException(
                        Kind.ADDRESS,
                        "the Raft address " + settings.bindHost() + ":" + settings.bindPort() + " cannot be used: "
                                + t.getMessage(),
                        "stop the process that uses it, or set raft.bind to another address",
                        failure);
            }
        }
        return new RaftStartException(
                Kind.OTHER,
                "the metadata quorum did not start: " + failure,
                "see the node's log for the cause",
                failure);
    }
}
