// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.ratis;

import static org.awaitility.Awaitility.await;

import io.varve.metadata.command.CommandBody.DeleteTopics;
import io.varve.metadata.command.CommandBody.TopicToDelete;
import io.varve.metadata.machine.World;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Voters reach each other through proxies that forget their connections, as a restarted firewall does. */
@Timeout(180)
@Tag("slow")
class SilentConnectionsTest {
    private final ExecutorService threads = Executors.newCachedThreadPool();
    private final List<AutoCloseable> sockets = new CopyOnWriteArrayList<>();

    /** Connections of an earlier generation drop everything. */
    private final AtomicInteger generation = new AtomicInteger();

    /** A connection to this port delivers nothing more after a large packet, as with a wrong MTU. */
    private final AtomicInteger narrowPort = new AtomicInteger();

    @AfterEach
    void close() throws Exception {
        for (AutoCloseable socket : sockets) {
            socket.close();
        }
        threads.shutdownNow();
    }

    @Test
    void shouldDecideAgainAfterEveryConnectionWentSilent(@TempDir Path directory) throws Exception {
        try (var group = new VoterGroup(directory, 3, RaftSettings.Tuning.DEFAULT, this::proxy).startAll()) {
            await().atMost(VoterGroup.LIMIT)
                    .ignoreExceptions()
                    .untilAsserted(() -> group.voter(group.leader()).populate("before"));
            group.awaitTopicEverywhere("before");

            generation.incrementAndGet();

            await().atMost(VoterGroup.LIMIT.multipliedBy(2))
                    .ignoreExceptions()
                    .untilAsserted(() -> group.voter(group.leader()).create("after"));
            group.awaitTopicEverywhere("after");
        }
    }

    @Test
    void shouldNotRebuildVoterThatGetsHeartbeatsButNoEntries(@TempDir Path directory) throws Exception {
        try (var group = new VoterGroup(directory, 3, RaftSettings.Tuning.DEFAULT, this::proxy).startAll()) {
            await().atMost(VoterGroup.LIMIT)
                    .ignoreExceptions()
                    .untilAsserted(() -> group.voter(group.leader()).populate("before"));
            group.awaitTopicEverywhere("before");
            int follower = group.followers().get(0);
            var large = new DeleteTopics(Collections.nCopies(200, new TopicToDelete(World.uuid("none"), "")));

            narrowPort.set(group.settings(follower).bindPort());
            group.voter(group.leader()).apply(large);
            group.voter(group.leader()).create("after");

            await().atMost(VoterGroup.LIMIT)
                    .during(Duration.ofSeconds(18))
                    .until(() -> !group.voter(follower).fatal.isDone());
            narrowPort.set(0);
            group.awaitTopicEverywhere("after");
        }
    }

    /** Returns the port of a proxy for the given one. */
    private int proxy(int port) {
        try {
            ServerSocket listener = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
            sockets.add(listener);
            threads.execute(() -> {
                while (!listener.isClosed()) {
                    accept(listener, port);
                }
            });
            return listener.getLocalPort();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private void accept(ServerSocket listener, int port) {
        try {
            Socket client = listener.accept();
            sockets.add(client);
            int born = generation.get();
            threads.execute(() -> {
                try (client;
                        Socket voter = new Socket(InetAddress.getLoopbackAddress(), port)) {
                    threads.execute(() -> copy(voter, client, born));
                    copy(client, voter, born);
                } catch (IOException e) {
                    // The voter does not listen yet.
                }
            });
        } catch (IOException e) {
            // The test is over.
        }
    }

    private void copy(Socket from, Socket to, int born) {
        byte[] buffer = new byte[8192];
        boolean blocked = false;
        try {
            for (int read; (read = from.getInputStream().read(buffer)) >= 0; ) {
                blocked |= read > 1_400 && to.getPort() == narrowPort.get();
                if (generation.get() == born && !blocked) {
                    to.getOutputStream().write(buffer, 0, read);
                }
            }
            if (generation.get() == born) {
                to.close();
            }
        } catch (IOException e) {
            // One side has closed its connection.
        }
    }
}
