// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.cluster;

import io.varve.proto.HealthReason;
import io.varve.proto.v1.AdvertisedAddress;
import io.varve.proto.v1.ClusterProblem;
import io.varve.proto.v1.DescribeClusterResponse;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.net.UnknownHostException;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import picocli.CommandLine.Option;

/** Adds to the cluster's health what no node can know: whether this machine reaches the nodes. */
final class ConnectionCheck {

    /** TCP sends a lost SYN again after one and after three seconds. */
    private static final int TIMEOUT_SECONDS = 4;

    private static final String NO_RESPONSE = "no response within " + TIMEOUT_SECONDS + " s";

    @Option(
            names = "--no-connection-check",
            description = "Do not check that this machine can connect to every node, for example through a tunnel.")
    private boolean skipped;

    DescribeClusterResponse addTo(DescribeClusterResponse health) {
        if (skipped) {
            return health;
        }
        List<CompletableFuture<Optional<ClusterProblem>>> checks =
                health.getAddressesList().stream().map(ConnectionCheck::check).toList();
        DescribeClusterResponse.Builder checked = health.toBuilder();
        checks.forEach(check ->
                check.join().ifPresent(problem -> checked.setHealthy(false).addProblems(problem)));
        return checked.build();
    }

    /** Each node gets a thread, because the resolution of its name has no timeout. */
    private static CompletableFuture<Optional<ClusterProblem>> check(AdvertisedAddress node) {
        CompletableFuture<Optional<String>> failure = new CompletableFuture<>();
        Thread.ofPlatform().daemon().name("connection-check").start(() -> failure.complete(connect(node)));
        return failure.completeOnTimeout(Optional.of(NO_RESPONSE), TIMEOUT_SECONDS, TimeUnit.SECONDS)
                .thenApply(error -> error.map(text -> problem(node, text)));
    }

    /** Like a client, it tries each address of the host. */
    private static Optional<String> connect(AdvertisedAddress node) {
        String error = NO_RESPONSE;
        try {
            InetAddress[] addresses = InetAddress.getAllByName(node.getHost());
            for (InetAddress address : addresses) {
                try (Socket socket = new Socket()) {
                    socket.connect(
                            new InetSocketAddress(address, node.getPort()), TIMEOUT_SECONDS * 1000 / addresses.length);
                    return Optional.empty();
                } catch (SocketTimeoutException e) {
                    error = NO_RESPONSE;
                } catch (IOException e) {
                    error = String.valueOf(e.getMessage()).toLowerCase(Locale.ROOT);
                }
            }
        } catch (UnknownHostException e) {
            error = "unknown host";
        }
        return Optional.of(error);
    }

    private static ClusterProblem problem(AdvertisedAddress node, String error) {
        return HealthReason.UNREACHABLE_FROM_CLIENT.finding(
                "broker=" + node.getNodeId(),
                "this machine cannot reach node %d at %s:%d (%s), although the node is running"
                        .formatted(node.getNodeId(), node.getHost(), node.getPort(), error),
                "check the firewall and the route from this machine, and the node's advertised address;"
                        + " --no-connection-check skips this check");
    }
}
