// SPDX-License-Identifier: Apache-2.0
package io.varve.kafka.wire;

import io.varve.broker.security.Caller;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.TopicImage;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Objects;
import java.util.SequencedMap;
import java.util.UUID;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.ListOffsetsResponseData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.message.ShareFetchResponseData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;

/**
 * Remembers which partitions a cut-off node has recently refused to which clients (P69). Only those clients are sent to another replica, so the
 * others can still read committed records if this node is the last one that runs. A client is known by its address and client id, because many
 * ask for metadata on a separate connection. <i>Thread-safe.</i>
 */
public final class RefusedPartitions {
    private static final int ENTRIES_MAX = 16_384;
    private static final long KEEP_NANOS = Duration.ofSeconds(5).toNanos();

    private record Key(int clientHash, UUID topic, int partition) {
        Key(Caller client, UUID topic, int partition) {
            this(Objects.hash(client.who().host(), client.clientId()), topic, partition);
        }
    }

    private final Supplier<MetadataImage> image;
    private final LongSupplier nanos;
    private final SequencedMap<Key, Long> refusedNanos = new LinkedHashMap<>(); // guarded by this; the oldest is first

    public RefusedPartitions(Supplier<MetadataImage> image, LongSupplier nanos) {
        this.image = image;
        this.nanos = nanos;
    }

    public synchronized boolean contains(Caller client, UUID topic, int partition) {
        Long since = refusedNanos.get(new Key(client, topic, partition));
        return since != null && nanos.getAsLong() - since < KEEP_NANOS;
    }

    /** Records a response's refusals. It also removes the stale leader hints, which some clients follow instead of asking for metadata. */
    void onResponse(Caller client, ApiMessage response) {
        if (response instanceof ProduceResponseData produce) {
            produce.nodeEndpoints().clear();
            for (var topic : produce.responses()) {
                for (var one : topic.partitionResponses()) {
                    one.currentLeader().setLeaderId(-1).setLeaderEpoch(-1);
                    note(client, topic.name(), topic.topicId(), one.index(), one.errorCode());
                }
            }
        } else if (response instanceof FetchResponseData fetch) {
            fetch.nodeEndpoints().clear();
            for (var topic : fetch.responses()) {
                for (var one : topic.partitions()) {
                    one.currentLeader().setLeaderId(-1).setLeaderEpoch(-1);
                    note(client, topic.topic(), topic.topicId(), one.partitionIndex(), one.errorCode());
                }
            }
        } else if (response instanceof ShareFetchResponseData fetch) {
            fetch.nodeEndpoints().clear();
            for (var topic : fetch.responses()) {
                for (var one : topic.partitions()) {
                    one.currentLeader().setLeaderId(-1).setLeaderEpoch(-1);
                    note(client, "", topic.topicId(), one.partitionIndex(), one.errorCode());
                }
            }
        } else if (response instanceof ListOffsetsResponseData offsets) {
            for (var topic : offsets.topics()) {
                for (var one : topic.partitions()) {
                    note(client, topic.name(), Uuid.ZERO_UUID, one.partitionIndex(), one.errorCode());
                }
            }
        }
    }

    private void note(Caller client, String name, Uuid id, int partition, short error) {
        if (error == Errors.NOT_LEADER_OR_FOLLOWER.code()) {
            add(client, image.get().topic(name).map(TopicImage::id).orElse(Ids.ours(id)), partition);
        }
    }

    /** Records a refusal. Handlers call this only for one that gets no response. */
    public synchronized void add(Caller client, UUID topic, int partition) {
        refusedNanos.putLast(new Key(client, topic, partition), nanos.getAsLong());
        if (refusedNanos.size() > ENTRIES_MAX) {
            refusedNanos.pollFirstEntry();
        }
    }
}
