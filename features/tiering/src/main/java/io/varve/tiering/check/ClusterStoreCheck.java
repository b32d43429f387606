// SPDX-License-Identifier: Apache-2.0
package io.varve.tiering.check;

import io.varve.broker.error.BrokerException;
import io.varve.broker.peer.LeaderRouter;
import io.varve.metadata.image.BrokerImage;
import io.varve.metadata.image.MetadataImage;
import io.varve.proto.Uuids;
import io.varve.proto.internal.v1.CheckStoreRequest;
import io.varve.proto.internal.v1.CheckStoreResponse;
import io.varve.proto.v1.ErrorReason;
import io.varve.tiering.store.StoreException;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/** Confirms that all nodes use the same suitable store, before a topic is tiered (O1). <i>Thread-safe.</i> */
public record ClusterStoreCheck(
        int nodeId, LeaderRouter router, @Nullable CheckedStore store) {
    /** Shorter than the clients' request timeout, so that they get the cause. */
    private static final Duration CHECK_TIMEOUT = Duration.ofSeconds(20);

    /** Completes with the id of this node's store, and fails with a {@link BrokerException} if it has none or is unsuitable. */
    public CompletableFuture<CheckStoreResponse> answer() {
        return identify(null)
                .thenApply(id -> CheckStoreResponse.newBuilder()
                        .setStoreId(Uuids.toBytes(id))
                        .build());
    }

    /** Gives a new store an id, and completes with the id once every node that is neither fenced nor stalled has read it. It fails with a {@link BrokerException}. */
    public CompletableFuture<UUID> checkAllNodes(UUID idIfAbsent) {
        return identify(idIfAbsent).thenCompose(id -> {
            CompletableFuture<?>[] others = nodesToCheck(router.image(), nodeId).stream()
                    .map(other -> requireStore(other, id))
                    .toArray(CompletableFuture<?>[]::new);
            return CompletableFuture.allOf(others).thenApply(none -> id);
        });
    }

    /** A node that is left out still compares the store's id with that in the metadata before it uses the store. */
    static List<Integer> nodesToCheck(MetadataImage image, int self) {
        return image.brokers().values().stream()
                .filter(broker -> !broker.fenced() && !broker.isStalled() && broker.id() != self)
                .map(BrokerImage::id)
                .toList();
    }

    private CompletableFuture<UUID> identify(@Nullable UUID idIfAbsent) {
        if (store == null) {
            return CompletableFuture.failedFuture(unavailable(noStoreMessage(nodeId)));
        }
        return store.identify(idIfAbsent)
                .copy()
                .orTimeout(CHECK_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)
                .exceptionally(failure -> {
                    String why = BrokerException.unwrap(failure) instanceof TimeoutException
                            ? "the remote store " + store + " did not answer within " + CHECK_TIMEOUT.toSeconds()
                                    + " s; check the store and the network to it"
                            : StoreException.of(failure).getMessage();
                    throw unavailable("on node " + nodeId + ", " + why);
                });
    }

    private CompletableFuture<UUID> requireStore(int other, UUID id) {
        return router.peers()
                .call(
                        other,
                        CheckStoreRequest.getDefaultInstance(),
                        CheckStoreResponse.class,
                        CHECK_TIMEOUT.plusSeconds(2))
                .handle((response, failure) -> {
                    if (failure != null) {
                        Throwable cause = BrokerException.unwrap(failure);
                        throw cause instanceof BrokerException refused
                                ? refused
                                : unavailable("node " + other + " did not confirm that it can use the remote store ("
                                        + cause.getMessage() + "), so try again");
                    }
                    UUID found = Uuids.fromBytes(response.getStoreId());
                    if (!found.equals(id)) {
                        throw unavailable("the remote store of node " + other + " has the id " + Uuids.toText(found)
                                + ", but that of node " + nodeId + " has " + Uuids.toText(id)
                                + "; give all nodes the same bucket or shared directory in remote.url");
                    }
                    return id;
                });
    }

    public static BrokerException unavailable(String message) {
        return new BrokerException(ErrorReason.ERROR_REASON_REMOTE_STORE_UNAVAILABLE, message);
    }

    public static String noStoreMessage(int nodeId) {
        return "node " + nodeId + " has no remote store, so set remote.url there and restart it";
    }
}
