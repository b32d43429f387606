// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.admin;

import io.varve.broker.security.Caller;
import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.PartitionImage;
import io.varve.metadata.image.TopicImage;
import io.varve.metadata.topic.TopicNames;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.ListPartitionsRequest;
import io.varve.proto.v1.ListPartitionsResponse;
import io.varve.proto.v1.Operation;
import io.varve.proto.v1.PartitionFilter;
import io.varve.proto.v1.PartitionListing;
import io.varve.proto.v1.Resource;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.function.UnaryOperator;

/** Lists the partitions of an image, page by page. */
public final class PartitionListings {

    static final int MAX_PAGE_SIZE = 10_000;

    private static final String OK = "ok";

    private PartitionListings() {}

    /** @throws BrokerException if the page size, the page token or a filter is invalid */
    static ListPartitionsResponse list(
            MetadataImage image, ListPartitionsRequest request, Caller caller, UnaryOperator<PartitionImage> view) {
        int pageSize = pageSize(request.getPageSize());
        PageCursor after = PageCursor.of(request.getPageToken());
        var answer = ListPartitionsResponse.newBuilder();
        for (TopicImage topic : topics(image, request, answer, caller)) {
            for (PartitionImage stored : topic.partitions()) {
                PartitionImage partition = view.apply(stored);
                if (!after.isBefore(topic.name(), partition.partition()) || !wanted(partition, request)) {
                    continue;
                }
                if (answer.getPartitionsCount() == pageSize) {
                    var last = answer.getPartitions(pageSize - 1);
                    return answer.setNextPageToken(new PageCursor(last.getTopic(), last.getPartition()).token())
                            .build();
                }
                answer.addPartitions(listing(topic.name(), partition));
            }
        }
        return answer.build();
    }

    static PartitionListing listing(String topic, PartitionImage partition) {
        return PartitionListing.newBuilder()
                .setTopic(topic)
                .setInternal(TopicNames.isReserved(topic))
                .setPartition(partition.partition())
                .setLeader(partition.leader())
                .setLeaderEpoch(partition.leaderEpoch())
                .setPartitionEpoch(partition.partitionEpoch())
                .addAllReplicas(partition.replicas())
                .addAllIsr(partition.isr())
                .addAllElr(partition.elr())
                .setMinInsyncReplicas(partition.effectiveMinIsr())
                .setStatus(status(partition))
                .addAllAddingReplicas(
                        partition.move().map(PartitionImage.Move::added).orElse(List.of()))
                .addAllRemovingReplicas(
                        partition.move().map(PartitionImage.Move::removed).orElse(List.of()))
                .build();
    }

    private static String status(PartitionImage partition) {
        if (!partition.hasLeader()) {
            return "offline";
        }
        if (isUnderMinIsr(partition)) {
            return "under-min-isr";
        }
        return isUnderReplicated(partition) ? "under-replicated" : OK;
    }

    public static boolean isUnderReplicated(PartitionImage partition) {
        return !partition.outOfSync().isEmpty();
    }

    public static boolean isUnderMinIsr(PartitionImage partition) {
        return partition.isr().size() < partition.effectiveMinIsr();
    }

    public static boolean hasOtherThanPreferredLeader(PartitionImage partition) {
        return partition.hasLeader()
                && partition.leader() != partition.replicas().get(0);
    }

    private static List<TopicImage> topics(
            MetadataImage image, ListPartitionsRequest request, ListPartitionsResponse.Builder answer, Caller caller) {
        if (request.getTopicsCount() == 0) {
            return MetadataQueries.visibleTopics(caller, image)
                    .filter(topic -> request.getIncludeInternal() || !topic.internal())
                    .toList();
        }
        List<TopicImage> named = new ArrayList<>();
        for (String name : request.getTopicsList().stream().distinct().sorted().toList()) {
            Error refusal = caller.denial(Operation.OPERATION_DESCRIBE, Resource.RESOURCE_TOPIC, name);
            if (refusal != null) {
                answer.addErrors(refusal);
                continue;
            }
            Optional<TopicImage> topic = image.topic(name);
            topic.ifPresentOrElse(named::add, () -> answer.addErrors(AdminErrors.unknownTopic(name)));
        }
        return named;
    }

    private static boolean wanted(PartitionImage partition, ListPartitionsRequest request) {
        if (request.getLeader() != 0 && request.getLeader() != partition.leader()) {
            return false;
        }
        if (request.getNodeId() != 0 && !partition.replicas().contains(request.getNodeId())) {
            return false;
        }
        return request.getFiltersCount() == 0
                || request.getFiltersList().stream().anyMatch(filter -> matches(filter, partition));
    }

    private static boolean matches(PartitionFilter filter, PartitionImage partition) {
        return switch (filter) {
            case PARTITION_FILTER_UNDER_REPLICATED -> isUnderReplicated(partition);
            case PARTITION_FILTER_UNDER_MIN_ISR -> isUnderMinIsr(partition);
            case PARTITION_FILTER_AT_MIN_ISR ->
                partition.isr().size() == partition.effectiveMinIsr() && isUnderReplicated(partition);
            case PARTITION_FILTER_OFFLINE -> !partition.hasLeader();
            case PARTITION_FILTER_NOT_PREFERRED_LEADER -> hasOtherThanPreferredLeader(partition);
            case PARTITION_FILTER_UNSPECIFIED, UNRECOGNIZED ->
                throw AdminErrors.invalid("filters contains a value that this node does not support");
        };
    }

    private static int pageSize(int asked) {
        if (asked < 0 || asked > MAX_PAGE_SIZE) {
            throw AdminErrors.invalid("page_size must be 0 to %d, but is %d".formatted(MAX_PAGE_SIZE, asked));
        }
        return asked == 0 ? MAX_PAGE_SIZE : asked;
    }

    /** The last partition of a page. */
    private record PageCursor(String topic, int partition) {

        private static final PageCursor BEGINNING = new PageCursor("", -1);

        static PageCursor of(String token) {
            if (token.isEmpty()) {
                return BEGINNING;
            }
            try {
                String text = new String(Base64.getUrlDecoder().decode(token), StandardCharsets.UTF_8);
                int colon = text.lastIndexOf(':');
                return new PageCursor(text.substring(0, colon), Integer.parseInt(text.substring(colon + 1)));
            } catch (IllegalArgumentException | StringIndexOutOfBoundsException e) {
                throw AdminErrors.invalid("page_token is not a token that a node has issued: " + token);
            }
        }

        boolean isBefore(String otherTopic, int otherPartition) {
            int order = topic.compareTo(otherTopic);
            return order < 0 || (order == 0 && partition < otherPartition);
        }

        String token() {
            byte[] text = (topic + ":" + partition).getBytes(StandardCharsets.UTF_8);
            return Base64.getUrlEncoder().withoutPadding().encodeToString(text);
        }
    }
}
