// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.ratis;

import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Path;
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
        try {
            for (int read; (read = from.getInputStream().read(buffer)) >= 0; ) {
                if (generation.get() == born) {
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
