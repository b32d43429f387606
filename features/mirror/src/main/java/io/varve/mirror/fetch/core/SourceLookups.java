// SPDX-License-Identifier: Apache-2.0
package io.varve.mirror.fetch.core;

import io.varve.metadata.image.TopicMode;
import io.varve.mirror.api.Answer;
import io.varve.mirror.api.Source.OffsetKind;
import io.varve.mirror.api.SourceFailure;
import io.varve.mirror.api.SourceFailure.Reason;
import io.varve.mirror.api.SourceMetadata;
import io.varve.mirror.api.SourcePartition;
import io.varve.mirror.fetch.core.PartitionCopy.Attempt;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BiConsumer;
import java.util.function.LongConsumer;

/** Asks the source for the leaders and bounds of partitions, with one request for all that wait at a tick. <i>Confined to the link's thread.</i> */
final class SourceLookups {
    /** A step that needs the partition's leader from metadata that is requested later than the step. */
    private record Question(Attempt attempt, BiConsumer<PartitionCopy, SourcePartition> next) {}

    private final FetchCore core;
    private final List<Question> questions = new ArrayList<>();
    private final List<Attempt> needBounds = new ArrayList<>();
    private boolean isAsking;
    private long refreshAtMillis = Long.MIN_VALUE;

    SourceLookups(FetchCore core) {
        this.core = core;
    }

    void locate(Attempt attempt) {
        questions.add(new Question(attempt, PartitionCopy::onLocated));
    }

    void listOffsets(Attempt attempt) {
        needBounds.add(attempt);
    }

    /** A source that cannot report its local start is taken to have no remote store. */
    void localStart(Attempt attempt, LongConsumer next) {
        SourcePartition asked = attempt.partition().source();
        core.port.listOffsets(
                List.of(asked),
                OffsetKind.LOCAL_START,
                starts -> attempt.run(partition -> {
                    Answer<Long> start = Objects.requireNonNull(starts.get(asked));
                    if (start.isOk() || start.failedAs(Reason.UNSUPPORTED)) {
                        next.accept(start.orElse(0L));
                    } else {
                        partition.restart(start.failure());
                    }
                }));
    }

    void tick(long nowMillis) {
        questions.removeIf(question -> !question.attempt().isCurrent());
        if (!isAsking && nowMillis >= refreshAtMillis) {
            refreshAtMillis = nowMillis + core.settings.silenceMillis();
            core.partitions().stream()
                    .filter(PartitionCopy::isLocated)
                    .forEach(located -> questions.add(new Question(located.attempt(), PartitionCopy::onRefreshed)));
        }
        if (!isAsking && !questions.isEmpty()) {
            askForMetadata(List.copyOf(questions));
            questions.clear();
        }
        // One call for each broker, so that one that does not answer delays only its own partitions.
        Map<Integer, List<Attempt>> byLeader = new TreeMap<>();
        needBounds.stream()
                .filter(Attempt::isCurrent)
                .forEach(attempt -> byLeader.computeIfAbsent(
                                attempt.partition().source().leader(), leader -> new ArrayList<>())
                        .add(attempt));
        needBounds.clear();
        byLeader.values().forEach(this::askForBounds);
    }

    private void askForMetadata(List<Question> asked) {
        Set<String> topics = new TreeSet<>();
        asked.forEach(
                question -> topics.add(question.attempt().partition().topic.name()));
        isAsking = true;
        core.port.metadata(topics, metadata -> {
            isAsking = false;
            boolean hasFailed = false;
            for (Question question : asked) {
                if (!question.attempt().isCurrent()) {
                    continue;
                }
                PartitionCopy partition = question.attempt().partition();
                Answer<SourcePartition> leader = metadata.flatMap(found -> leaderOf(partition, found));
                if (leader.isOk()) {
                    question.next().accept(partition, leader.value());
                } else {
                    hasFailed = true;
                    partition.restart(leader.failure());
                }
            }
            if (hasFailed) {
                core.sourceErrors++;
            }
            core.fetchAll();
        });
    }

    /** The link's task pauses a topic that was deleted or recreated (X14). Until then, nothing is fetched for it. */
    private static Answer<SourcePartition> leaderOf(PartitionCopy partition, SourceMetadata metadata) {
        String name = partition.topic.name();
        Answer<SourceMetadata.Topic> answer = metadata.topics().get(name);
        if (answer == null) {
            return Answer.failed(Reason.UNKNOWN_TOPIC, "the source has no topic " + name);
        }
        return answer.flatMap(topic -> {
            int number = partition.log.partition();
            var expectedId = partition.topic.mode().sourceTopicId();
            if (!expectedId.equals(TopicMode.NO_ID) && !expectedId.equals(topic.id())) {
                return Answer.failed(Reason.UNKNOWN_TOPIC, "the source's topic " + name + " has a new id");
            }
            if (number >= topic.partitions().size()) {
                return Answer.failed(Reason.UNKNOWN_TOPIC, "the source has no partition " + partition.name());
            }
            SourcePartition found = topic.partitions().get(number);
            return found.leader() == SourcePartition.NONE
                    ? Answer.failed(Reason.NOT_LEADER, "partition " + partition.name() + " has no leader on the source")
                    : Answer.of(found);
        });
    }

    /** The start is read first, so that equal bounds prove an empty log (X9). */
    private void askForBounds(List<Attempt> attempts) {
        List<SourcePartition> asked =
                attempts.stream().map(attempt -> attempt.partition().source()).toList();
        core.port.listOffsets(
                asked,
                OffsetKind.LOG_START,
                starts -> core.port.listOffsets(asked, OffsetKind.HIGH_WATERMARK, ends -> {
                    for (int i = 0; i < asked.size(); i++) {
                        Attempt attempt = attempts.get(i);
                        Answer<Long> start = Objects.requireNonNull(starts.get(asked.get(i)));
                        Answer<Long> end = Objects.requireNonNull(ends.get(asked.get(i)));
                        attempt.run(partition -> onBounds(attempt, start, end));
                    }
                }));
    }

    private void onBounds(Attempt attempt, Answer<Long> start, Answer<Long> end) {
        if (!start.isOk() || !end.isOk()) {
            SourceFailure failure = start.isOk() ? end.failure() : start.failure();
            core.sourceErrors++;
            attempt.partition().restart(failure);
            return;
        }
        // ListOffsets names the topic. The bounds of a recreated topic must not make X12 trim the only copy of the old
        // one.
        questions.add(new Question(attempt, (partition, leader) -> {
            if (leader.equals(partition.source())) {
                partition.run().onBounds(start.value(), end.value());
            } else {
                partition.restart("");
            }
        }));
    }
}
