// SPDX-License-Identifier: Apache-2.0
package io.varve.mirror.api;

import com.google.protobuf.ByteString;
import io.varve.broker.error.BrokerException;
import io.varve.broker.state.ClusterState;
import io.varve.broker.state.StateKind;
import io.varve.mirror.api.SourceFailure.Reason;
import io.varve.proto.Uuids;
import io.varve.proto.state.v1.StatePage;
import java.util.Base64;
import java.util.concurrent.CompletableFuture;

/** Reads the cluster state of a Varve source (X26). */
public final class SourceState {
    public static final SourceFailure UNSUPPORTED = new SourceFailure(
            Reason.UNSUPPORTED,
            "the source is Kafka or an older release of Varve, which exports no cluster state: upgrade it, or omit --cluster");

    private SourceState() {}

    /** Returns a page with its entries decrypted. The cluster id is the link's, in Kafka's notation. */
    public static CompletableFuture<Answer<StatePage>> read(
            Source source, String clusterId, ClusterState local, StateKind kind, ByteString cursor) {
        return source.state(kind.name(), cursor)
                .thenApply(answer -> answer.flatMap(page -> {
                    try {
                        String writer = Uuids.fromBytes(ByteString.copyFrom(
                                        Base64.getUrlDecoder().decode(clusterId)))
                                .toString();
                        return Answer.of(StatePage.newBuilder()
                                .setNext(page.getNext())
                                .addAllEntries(local.open(kind, page, writer))
                                .build());
                    } catch (BrokerException e) {
                        return Answer.failed(
                                Reason.WRONG_KEY,
                                e.getMessage() + ": give all nodes of both clusters the same backup.key.file");
                    } catch (IllegalArgumentException notVarve) {
                        return Answer.failed(UNSUPPORTED);
                    }
                }));
    }
}
