// SPDX-License-Identifier: Apache-2.0
package io.varve.schemas.log;

import com.google.protobuf.Message;
import io.varve.metadata.image.TopicMode;
import io.varve.proto.v1.NewRecord;
import io.varve.proto.v1.ReadResponse;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The registry's partition, wherever its leader is. Futures complete on any thread, and fail with a {@link BrokerException}. <i>Thread-safe.</i> */
public interface RegistryLog {
    /**
     * What the metadata says about the registry's topic.
     *
     * @param uncleanEpoch the leader epoch of its last unclean election
     * @param tombstoneMillis how long compaction keeps a tombstone
     */
    record Topic(String name, UUID id, int uncleanEpoch, TopicMode.Kind kind, boolean isOwned, long tombstoneMillis) {
        /** Whether every record that was committed in the earlier topic is still committed in this one (R3). */
        boolean continues(Topic earlier) {
            return id.equals(earlier.id)
                    && uncleanEpoch == earlier.uncleanEpoch
                    && (kind == earlier.kind || kind != TopicMode.Kind.MIRROR);
        }
    }

    /** Returns null if no topic has the config {@code schema.registry} (R1). */
    @Nullable
    Topic topic();

    /** Completes if this node's metadata was current at some time after the call, as far as {@link #topic} and its own leadership go (R4). */
    CompletableFuture<Void> confirmMetadata();

    CompletableFuture<Long> startOffset(Topic topic);

    /** Returns an offset above every acknowledged record (P17). */
    CompletableFuture<Long> endOffset(Topic topic);

    CompletableFuture<ReadResponse> read(Topic topic, long offset);

    /** Appends one batch if the log ends at the offset, and fails with OFFSET_MISMATCH if it has grown (R5). */
    CompletableFuture<?> appendIf(Topic topic, List<NewRecord> records, long endOffset);

    /** Runs {@code local} if this node leads the partition, and otherwise sends the authorized request to the leader. */
    <R extends Message> CompletableFuture<R> atLeader(
            Topic topic, Message request, Class<R> responseType, Supplier<CompletableFuture<R>> local);
}
