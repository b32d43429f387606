// SPDX-License-Identifier: Apache-2.0
package io.varve.mirror.source;

import com.google.protobuf.ByteString;
import io.varve.mirror.api.Answer;
import io.varve.mirror.api.GroupOffset;
import io.varve.mirror.api.SourceGroup;
import io.varve.mirror.source.Request.Api;
import io.varve.queue.state.QueueProgress;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Stream;
import org.apache.kafka.common.message.ConsumerGroupDescribeRequestData;
import org.apache.kafka.common.message.ConsumerGroupDescribeResponseData;
import org.apache.kafka.common.message.DescribeGroupsRequestData;
import org.apache.kafka.common.message.DescribeGroupsResponseData;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsRequestData;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsRequestData.DescribeShareGroupOffsetsRequestGroup;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsResponseData;
import org.apache.kafka.common.message.FindCoordinatorRequestData;
import org.apache.kafka.common.message.FindCoordinatorResponseData;
import org.apache.kafka.common.message.ListGroupsRequestData;
import org.apache.kafka.common.message.ListGroupsResponseData;
import org.apache.kafka.common.message.OffsetFetchRequestData;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestGroup;
import org.apache.kafka.common.message.OffsetFetchResponseData;
import org.apache.kafka.common.message.ShareGroupDescribeRequestData;
import org.apache.kafka.common.message.ShareGroupDescribeResponseData;
import org.apache.kafka.common.message.StreamsGroupDescribeRequestData;
import org.apache.kafka.common.message.StreamsGroupDescribeResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.protocol.types.RawTaggedField;
import org.jspecify.annotations.Nullable;

/** The requests about groups. */
final class GroupRequests {
    /** The number of members that a request for one type of group reports for a group that is not of that type. */
    static final int OTHER_TYPE = -1;

    /** These versions take many groups. Kafka 2.8 has only the older ones, which take one. */
    static final Api<FindCoordinatorResponseData> FIND_COORDINATORS =
            new Api<>(FindCoordinatorResponseData::new, FindCoordinatorResponseData::throttleTimeMs, 4, 4);

    /** Version 10 would name topics by id only. */
    static final Api<OffsetFetchResponseData> FETCH_OFFSETS =
            new Api<>(OffsetFetchResponseData::new, OffsetFetchResponseData::throttleTimeMs, 8, 9);

    private static final int OFFSET_FETCH_ALL_TOPICS = 2;
    private static final int OFFSET_FETCH_STABLE = 7;

    private static final Api<ListGroupsResponseData> LIST_GROUPS =
            new Api<>(ListGroupsResponseData::new, ListGroupsResponseData::throttleTimeMs, 1, 5);
    private static final Api<DescribeGroupsResponseData> DESCRIBE_CLASSIC =
            new Api<>(DescribeGroupsResponseData::new, DescribeGroupsResponseData::throttleTimeMs, 1, 5);
    private static final Api<ConsumerGroupDescribeResponseData> DESCRIBE_CONSUMER =
            new Api<>(ConsumerGroupDescribeResponseData::new, ConsumerGroupDescribeResponseData::throttleTimeMs, 0, 1);
    private static final Api<ShareGroupDescribeResponseData> DESCRIBE_SHARE =
            new Api<>(ShareGroupDescribeResponseData::new, ShareGroupDescribeResponseData::throttleTimeMs, 1, 1);
    private static final Api<StreamsGroupDescribeResponseData> DESCRIBE_STREAMS =
            new Api<>(StreamsGroupDescribeResponseData::new, StreamsGroupDescribeResponseData::throttleTimeMs, 0, 0);
    private static final Api<DescribeShareGroupOffsetsResponseData> SHARE_OFFSETS = new Api<>(
            DescribeShareGroupOffsetsResponseData::new, DescribeShareGroupOffsetsResponseData::throttleTimeMs, 0, 0);

    /** Each type of group has its own request, and a coordinator treats a group of another type as unknown. */
    static final List<Function<List<String>, Request<?, Map<String, Answer<Integer>>>>> MEMBERS_BY_TYPE = List.of(
            groups -> Request.of(
                    DESCRIBE_CLASSIC,
                    new DescribeGroupsRequestData().setGroups(groups),
                    response -> members(response.groups().stream()
                            .map(group -> new Described(
                                    group.groupId(), group.errorCode(), group.groupState(), group.members())))),
            groups -> Request.of(
                    DESCRIBE_CONSUMER,
                    new ConsumerGroupDescribeRequestData().setGroupIds(groups),
                    response -> members(response.groups().stream()
                            .map(group -> new Described(
                                    group.groupId(), group.errorCode(), group.groupState(), group.members())))),
            groups -> Request.of(
                    DESCRIBE_SHARE,
                    new ShareGroupDescribeRequestData().setGroupIds(groups),
                    response -> members(response.groups().stream()
                            .map(group -> new Described(
                                    group.groupId(), group.errorCode(), group.groupState(), group.members())))),
            groups -> Request.of(
                    DESCRIBE_STREAMS,
                    new StreamsGroupDescribeRequestData().setGroupIds(groups),
                    response -> members(response.groups().stream()
                            .map(group -> new Described(
                                    group.groupId(), group.errorCode(), group.groupState(), group.members())))));

    private static final String DESCRIBE = "DESCRIBE";
    private static final Set<String> CONSUMING_PROTOCOLS = Set.of("", "consumer", "streams");

    private record Described(String group, short errorCode, String state, List<?> members) {}

    /** One partition of any response with offsets. */
    private record Stored(
            String topic,
            int partition,
            short errorCode,
            long offset,
            @Nullable String metadata,
            List<RawTaggedField> tagged) {}

    private GroupRequests() {}

    static String subject(String group) {
        return "group " + group;
    }

    static Request<?, List<SourceGroup>> list(Batches.Budget budget) {
        return Request.of(
                LIST_GROUPS,
                new ListGroupsRequestData(),
                response -> Failures.unless(
                        response.errorCode(),
                        DESCRIBE,
                        "the groups",
                        () -> Answer.of(response.groups().stream()
                                .map(group -> new SourceGroup(budget.keep(group.groupId()), type(group)))
                                .toList())));
    }

    private static SourceGroup.Type type(ListGroupsResponseData.ListedGroup group) {
        if (group.groupType().equalsIgnoreCase("share") || group.protocolType().equals("share")) {
            return SourceGroup.Type.SHARE;
        }
        return CONSUMING_PROTOCOLS.contains(group.protocolType()) ? SourceGroup.Type.CONSUMER : SourceGroup.Type.OTHER;
    }

    /** @param batched whether the broker supports {@link #FIND_COORDINATORS}; otherwise there is one group */
    static Request<?, Map<String, Answer<Integer>>> coordinators(List<String> groups, boolean batched) {
        if (!batched) {
            String group = groups.get(0);
            return Request.of(
                    FIND_COORDINATORS.versions(1, FIND_COORDINATORS.oldest() - 1),
                    new FindCoordinatorRequestData().setKey(group),
                    response -> Answer.of(Map.of(group, coordinator(group, response.errorCode(), response.nodeId()))));
        }
        return Request.of(FIND_COORDINATORS, new FindCoordinatorRequestData().setCoordinatorKeys(groups), response -> {
            Map<String, Answer<Integer>> found = new HashMap<>();
            response.coordinators()
                    .forEach(each -> found.put(each.key(), coordinator(each.key(), each.errorCode(), each.nodeId())));
            return Answer.of(found);
        });
    }

    private static Answer<Integer> coordinator(String group, short errorCode, int broker) {
        return Failures.unless(
                errorCode,
                DESCRIBE,
                subject(group),
                () -> broker < 0 ? Failures.omitted("the coordinator of " + subject(group)) : Answer.of(broker));
    }

    private static Answer<Map<String, Answer<Integer>>> members(Stream<Described> groups) {
        Map<String, Answer<Integer>> found = new HashMap<>();
        groups.forEach(group -> {
            // A broker that has a type of group disabled still advertises its request.
            boolean isOther = group.errorCode() == Errors.GROUP_ID_NOT_FOUND.code()
                    || group.errorCode() == Errors.UNSUPPORTED_VERSION.code()
                    || (group.errorCode() == 0 && group.state().equalsIgnoreCase("Dead"));
            found.put(
                    group.group(),
                    isOther
                            ? Answer.of(OTHER_TYPE)
                            : Failures.unless(
                                    group.errorCode(),
                                    DESCRIBE,
                                    subject(group.group()) + " or its topics",
                                    () -> Answer.of(group.members().size())));
        });
        return Answer.of(found);
    }

    /** @param batched whether the broker supports {@link #FETCH_OFFSETS}; otherwise there is one group */
    static Request<?, Map<String, Answer<List<GroupOffset>>>> committedOffsets(
            List<String> groups, boolean batched, boolean requireStable, Batches.Budget budget) {
        var body = new OffsetFetchRequestData().setRequireStable(requireStable);
        if (!batched) {
            String group = groups.get(0);
            var api = FETCH_OFFSETS.versions(
                    requireStable ? OFFSET_FETCH_STABLE : OFFSET_FETCH_ALL_TOPICS, OFFSET_FETCH_STABLE);
            return Request.of(api, body.setGroupId(group).setTopics(null), response -> {
                Stream<Stored> stored = response.topics().stream()
                        .flatMap(topic -> topic.partitions().stream()
                                .map(each -> new Stored(
                                        topic.name(),
                                        each.partitionIndex(),
                                        each.errorCode(),
                                        each.committedOffset(),
                                        each.metadata(),
                                        List.of())));
                return Answer.of(Map.of(group, offsets(group, response.errorCode(), stored, budget)));
            });
        }
        body.setGroups(groups.stream()
                .map(group -> new OffsetFetchRequestGroup().setGroupId(group).setTopics(null))
                .toList());
        return Request.of(FETCH_OFFSETS, body, response -> {
            Map<String, Answer<List<GroupOffset>>> found = new HashMap<>();
            for (var group : response.groups()) {
                Stream<Stored> stored = group.topics().stream()
                        .flatMap(topic -> topic.partitions().stream()
                                .map(each -> new Stored(
                                        topic.name(),
                                        each.partitionIndex(),
                                        each.errorCode(),
                                        each.committedOffset(),
                                        each.metadata(),
                                        List.of())));
                found.put(group.groupId(), offsets(group.groupId(), group.errorCode(), stored, budget));
            }
            return Answer.of(found);
        });
    }

    static Request<?, Map<String, Answer<List<GroupOffset>>>> shareStartOffsets(
            List<String> groups, Batches.Budget budget) {
        var body = new DescribeShareGroupOffsetsRequestData()
                .setGroups(groups.stream()
                        .map(group -> new DescribeShareGroupOffsetsRequestGroup()
                                .setGroupId(group)
                                .setTopics(null))
                        .toList());
        body.unknownTaggedFields().add(new RawTaggedField(QueueProgress.KAFKA_TAG, new byte[0]));
        return Request.of(SHARE_OFFSETS, body, response -> {
            Map<String, Answer<List<GroupOffset>>> found = new HashMap<>();
            for (var group : response.groups()) {
                Stream<Stored> stored = group.topics().stream()
                        .flatMap(topic -> topic.partitions().stream()
                                .map(each -> new Stored(
                                        topic.topicName(),
                                        each.partitionIndex(),
                                        each.errorCode(),
                                        each.startOffset(),
                                        null,
                                        each.unknownTaggedFields())));
                found.put(group.groupId(), offsets(group.groupId(), group.errorCode(), stored, budget));
            }
            return Answer.of(found);
        });
    }

    /** An error of one partition fails the group, because a checkpoint must not take a part of its offsets for all of them (X16). */
    private static Answer<List<GroupOffset>> offsets(
            String group, short errorCode, Stream<Stored> partitions, Batches.Budget budget) {
        if (errorCode != 0) {
            return errorCode == Errors.GROUP_ID_NOT_FOUND.code()
                    ? Answer.of(List.of())
                    : Failures.of(errorCode, DESCRIBE, subject(group));
        }
        var offsets = new ArrayList<GroupOffset>();
        String topic = null;
        for (Stored stored : partitions.toList()) {
            if (stored.errorCode() == Errors.UNKNOWN_TOPIC_OR_PARTITION.code()
                    || stored.errorCode() == Errors.UNKNOWN_TOPIC_ID.code()) {
                continue; // The offset has outlived its topic.
            }
            if (stored.errorCode() != 0) {
                return Failures.of(stored.errorCode(), DESCRIBE, subject(group));
            }
            if (stored.offset() >= 0 && stored.partition() >= 0) {
                topic = stored.topic().equals(topic) ? topic : budget.keep(stored.topic());
                String metadata = stored.metadata() == null || stored.metadata().isEmpty() ? "" : stored.metadata();
                offsets.add(new GroupOffset(
                        stored.topic(),
                        stored.partition(),
                        stored.offset(),
                        budget.keep(metadata),
                        progress(stored, budget)));
            }
        }
        return Answer.of(offsets);
    }

    private static QueueProgress progress(Stored stored, Batches.Budget budget) {
        for (RawTaggedField field : stored.tagged()) {
            if (field.tag() == QueueProgress.KAFKA_TAG) {
                budget.charge(field.size());
                var progress = new QueueProgress(ByteString.copyFrom(field.data()));
                var unused =
                        progress.upTo(0); // A malformed state fails the response here, and not the link's task later.
                return progress;
            }
        }
        return QueueProgress.NONE;
    }
}
