// SPDX-License-Identifier: Apache-2.0
package io.varve.mirror.api;

import com.google.protobuf.ByteString;
import io.varve.proto.state.v1.StatePage;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Reads from the source cluster of a link. It has no method that changes the source (X1). <i>Confined to the link's thread.</i>
 *
 * <p>No method blocks. Every future completes on the link's thread, and never exceptionally: a failure is an {@link Answer}. A call with nothing to
 * ask may return a completed future. A returned map has an entry for every key that was asked for, in the order of the request.
 *
 * <p>The source connects, authenticates, checks the cluster id, finds group coordinators, splits large requests, obeys the source's quotas and
 * applies timeouts. The caller finds partition leaders with {@link #metadata}, and repeats failed calls after a delay of its own choice.
 */
public interface Source {
    /** The number of fetch connections to each broker (X24). */
    int LANES = 4;

    /** The offset of a partition that {@link #listOffsets} returns. */
    enum OffsetKind {
        LOG_START,
        /** The first offset that is not only in the source's remote store. Kafka reports it from release 3.5. */
        LOCAL_START,
        HIGH_WATERMARK,
        LAST_STABLE
    }

    /** What has configs. The name of a broker is its id in decimal. */
    enum ConfigKind {
        TOPIC,
        BROKER,
        GROUP
    }

    /**
     * Returns the brokers and topics. It never creates a topic.
     *
     * @param topics null for all topics that the link's principal may describe
     */
    CompletableFuture<Answer<SourceMetadata>> metadata(@Nullable Collection<String> topics);

    /**
     * Fetches from one broker, without a fetch session. The caller keeps at most one fetch in flight for each broker and lane, and must
     * {@linkplain Fetched#release release} a successful answer. A response that exceeds the node's pool fails as {@code OVERSIZED} (X25).
     */
    CompletableFuture<Answer<Fetched>> fetch(Fetch fetch);

    /** Asks the leader that each partition names, in the epoch that it names. */
    CompletableFuture<Map<SourcePartition, Answer<Long>>> listOffsets(
            Collection<SourcePartition> partitions, OffsetKind kind);

    /** Returns the effective configs of each resource. */
    CompletableFuture<Map<String, Answer<SourceConfigs>>> configs(ConfigKind kind, Collection<String> names);

    /**
     * Lists the groups of all brokers that the link's principal may describe, sorted by name. It fails if any broker fails. A group whose
     * coordinator is moving can be missing, so absence from the list proves nothing.
     */
    CompletableFuture<Answer<List<SourceGroup>>> groups();

    /** Returns the sorted names of the groups that have configs (X18). It is empty for a source that cannot list them, such as Kafka before 4.1. */
    CompletableFuture<Answer<List<String>>> configuredGroups();

    /** Returns the number of members of each group, of any type, from its coordinator. A group that does not exist has none. */
    CompletableFuture<Map<String, Answer<Integer>>> members(Collection<String> groups);

    /**
     * Returns all committed offsets of each consumer group, for the topics that the link's principal may describe. A group that does not exist has
     * none.
     *
     * @param requireStable whether a group with offsets in an open transaction fails as {@code UNSTABLE_OFFSETS}
     */
    CompletableFuture<Map<String, Answer<List<GroupOffset>>>> committedOffsets(
            Collection<String> groups, boolean requireStable);

    /** Returns the start offsets of each share group (X18), with empty metadata. A group that does not exist has none. */
    CompletableFuture<Map<String, Answer<List<GroupOffset>>>> shareStartOffsets(Collection<String> groups);

    /** Returns all ACLs. It fails as {@code ACLS_DISABLED} if the source has no authorizer. */
    default CompletableFuture<Answer<List<SourceAcl>>> acls() {
        return CompletableFuture.completedFuture(
                Answer.failed(SourceFailure.Reason.ACLS_DISABLED, "the source has no ACLs"));
    }

    /** Returns a page of a Varve source's cluster state, as it was exported (X26). */
    default CompletableFuture<Answer<StatePage>> state(String kind, ByteString cursor) {
        return CompletableFuture.completedFuture(Answer.failed(SourceState.UNSUPPORTED));
    }
}
