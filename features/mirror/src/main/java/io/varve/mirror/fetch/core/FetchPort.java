// SPDX-License-Identifier: Apache-2.0
package io.varve.mirror.fetch.core;

import io.varve.metadata.image.TopicMode;
import io.varve.mirror.api.Answer;
import io.varve.mirror.api.Fetch;
import io.varve.mirror.api.Fetched;
import io.varve.mirror.api.Source;
import io.varve.mirror.api.SourceMetadata;
import io.varve.mirror.api.SourcePartition;
import io.varve.replication.AppendResult;
import io.varve.replication.LeaderState;
import io.varve.replication.OffsetAnswer;
import io.varve.storage.Arrivals;
import io.varve.storage.LogId;
import java.nio.ByteBuffer;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The source, the local partitions and the controller, as {@link FetchCore} uses them. No method blocks. Each callback is an event of the core: it
 * runs exactly once, on the core's thread, and never before the method has returned.
 */
public interface FetchPort {
    /** Returns the monotonic time of the current event. */
    long nowMillis();

    /** Returns the time of the current event in milliseconds since 1970. */
    long wallMillis();

    void metadata(Collection<String> topics, Consumer<Answer<SourceMetadata>> done);

    /** The core releases the response. */
    void fetch(Fetch fetch, Consumer<Answer<Fetched>> done);

    void listOffsets(
            List<SourcePartition> partitions,
            Source.OffsetKind kind,
            Consumer<Map<SourcePartition, Answer<Long>>> done);

    /** The result is empty unless this node leads the partition. */
    void leaderState(LogId log, Consumer<Optional<LeaderState>> done);

    /** Reads the last committed batch that has records, if there is one. Exactly one of the callbacks runs. */
    void lastBatch(LogId log, Consumer<Optional<ByteBuffer>> done, Consumer<String> failed);

    /** Returns whether the produce share admits another append (X25). After false, {@link FetchCore#onRoom} follows. */
    boolean hasRoom();

    /** Appends all batches or none (X5), and charges the produce share until the result. It copies the bytes before it returns. */
    void append(LogId log, int leaderEpoch, List<ByteBuffer> batches, Consumer<AppendResult> done);

    /** Gives a local partition the arrivals of its source, before the later appends (X29). */
    void adopt(LogId log, int leaderEpoch, Arrivals arrivals);

    void trim(LogId log, int leaderEpoch, long offset, Consumer<OffsetAnswer> done);

    /** Asks the controller to pause a topic. The result is whether the command was committed. */
    void pause(UUID topicId, TopicMode.Pause pause, Consumer<Boolean> done);

    /** Returns how long writers should wait because the disk is nearly full, or 0. */
    int diskDelayMillis();

    /** Returns why the disk takes no records, or null if it does. */
    @Nullable
    String diskRefusal();
}
