// SPDX-License-Identifier: Apache-2.0
package io.varve.cli;

import com.google.common.net.HostAndPort;
import io.varve.cli.local.LocalNodes;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Probes bootstrap addresses, so that a command fails before its timeout if a local port is closed or a host name does not resolve. Stateless. */
final class Reachability {
    /** The time allowed for a starting node to open its port, or for a new container's name to resolve. */
    private static final Duration GRACE_PERIOD = Duration.ofSeconds(5);

    private static final int CONNECT_MILLIS = 500;
    private static final long POLL_NANOS = 300_000_000;

    private Reachability() {}

    /**
     * Returns the first port alone while it listens, because the others may belong to another cluster and a client
     * begins at any of its addresses. Otherwise it returns the others that listen, or the first if none does.
     */
    static String localBootstrap(List<Integer> ports) {
        Predicate<Integer> listens = port -> probe("localhost", port, Duration.ZERO) == null;
        List<String> others = listens.test(ports.get(0))
                ? List.of()
                : ports.stream()
                        .skip(1)
                        .filter(listens)
                        .map(port -> "localhost:" + port)
                        .toList();
        return others.isEmpty() ? "localhost:" + ports.get(0) : String.join(",", others);
    }

    /** Probes the addresses on a background thread. The future completes with the reason if all of them are unreachable. */
    static CompletableFuture<String> watch(String bootstrap, BooleanSupplier answered) {
        CompletableFuture<String> unreachableReason = new CompletableFuture<>();
        long beganNanos = System.nanoTime();
        Thread.ofPlatform().daemon().name("reachability").start(() -> {
            while (!answered.getAsBoolean() && !unreachableReason.isDone()) {
                LockSupport.parkNanos(POLL_NANOS);
                String why = unreachableReason(bootstrap, Duration.ofNanos(System.nanoTime() - beganNanos));
                if (why != null) {
                    unreachableReason.complete(why);
                }
            }
        });
        return unreachableReason;
    }

    /** Returns why all addresses are unreachable, or null if a node may still respond. */
    private static @Nullable String unreachableReason(String bootstrap, Duration waited) {
        boolean certain = !LocalNodes.anyProcess();
        if (!certain && waited.compareTo(GRACE_PERIOD) < 0) {
            return null;
        }
        String why = null;
        for (String address : List.of(bootstrap.split(",", -1))) {
            if (!LocalNodes.pidsBehind(LocalNodes.DEFAULT_DIRECTORY, address.strip())
                    .isEmpty()) {
                return null; // The local node may still be starting.
            }
            HostAndPort parsed = HostAndPort.fromString(address.strip());
            why = probe(parsed.getHost(), parsed.getPort(), waited);
            if (why == null) {
                return null;
            }
        }
        return why;
    }

    private static @Nullable String probe(String host, int port, Duration waited) {
        try {
            for (InetAddress address : InetAddress.getAllByName(host)) {
                if (!address.isLoopbackAddress() || listens(new InetSocketAddress(address, port))) {
                    return null;
                }
            }
            return "connection refused";
        } catch (UnknownHostException e) {
            return waited.compareTo(GRACE_PERIOD) < 0 ? null : "unknown host";
        }
    }

    private static boolean listens(InetSocketAddress address) {
        try (Socket socket = new Socket()) {
            socket.connect(address, CONNECT_MILLIS);
            return true;
        } catch (java.net.ConnectException e) {
            return false;
        } catch (IOException e) {
            return true; // Only a refused connection proves that nothing listens.
        }
    }
}
