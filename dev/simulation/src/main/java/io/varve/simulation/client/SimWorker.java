// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.client;

import io.varve.metadata.image.MetadataImage;
import io.varve.metadata.image.PartitionImage;
import io.varve.queue.core.Ack;
import io.varve.queue.core.Grant;
import io.varve.queue.core.QueuePartition;
import io.varve.simulation.check.QueueEvents;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * A worker of one queue. While faults last it accepts, releases, rejects, renews and returns records, hangs, acknowledges late and dies. Afterwards it
 * accepts everything.
 *
 * <p>A native worker streams against credit, and sends its receipts to whichever node leads by then. A holder behaves like Kafka's share consumer: it
 * polls, acknowledges on the same connection without receipts, and only then polls again. <i>Confined to its machine.</i>
 */
public final class SimWorker {
    private static final long MILLI = RoutedCalls.MILLI;
    private static final int TICK_MILLIS = 1_200;
    private static final int ONE_IN_DEATH = 25;
    private static final int POLL_WAIT_MILLIS = 800;
    private static final int RECORDS_MAX = 40;
    private static final int WORK_MILLIS = 300;
    private static final int ACK_ATTEMPTS = 4;
    private static final long HOUR_MILLIS = 3_600_000;

    /** Records at multiples of this offset fail as often as the highest delivery limit allows. */
    private static final int POISON_EVERY = 199;

    private static final int POISON_FAILURES = 5;

    private final ClientHost host;
    private final OperatorView view;
    private final QueueScenario.Queue queue;
    private final boolean isHolder;
    private final SharedTopics phase;
    private final QueueEvents events;
    private final Map<Integer, WorkerLine> lines = new TreeMap<>();
    private MetadataImage image = MetadataImage.EMPTY;
    private int incarnation;
    private boolean isAway;

    public SimWorker(
            ClientHost host,
            OperatorView view,
            QueueScenario.Queue queue,
            boolean isHolder,
            SharedTopics phase,
            QueueEvents events) {
        this.host = host;
        this.view = view;
        this.queue = queue;
        this.isHolder = isHolder;
        this.phase = phase;
        this.events = events;
    }

    /** A worker that is away has no connections, so its queue falls behind. */
    public void setAway(boolean away) {
        isAway = away;
    }

    /** Attaches to the leaders, by metadata that is sometimes out of date, and does so periodically from now on. */
    public void start() {
        if (isAway || (!phase.isCalm() && host.chance(ONE_IN_DEATH) == 0)) {
            incarnation++;
            lines.values().forEach(WorkerLine::close);
        }
        lines.values().forEach(WorkerLine::closeIfStale);
        image = phase.isCalm() || host.chance(3) > 0 ? view.committed() : image;
        for (QueueScenario.Source source : isAway ? List.<QueueScenario.Source>of() : queue.sources()) {
            image.topic(source.topic()).ifPresent(topic -> {
                QueuePartition partition = new QueuePartition(queue.name(), topic.id(), source.partition());
                WorkerLine line = leader(partition);
                if (line != null) {
                    line.call(new QueueRequest.Attach(partition), answer -> {});
                }
            });
        }
        host.after(MILLI * host.chance(TICK_MILLIS), this::start);
    }

    private @Nullable WorkerLine leader(QueuePartition partition) {
        return image.partition(partition.topicId(), partition.partition())
                .filter(PartitionImage::hasLeader)
                .map(found -> lines.compute(
                        found.leader(),
                        (node, line) -> line == null || line.isDown()
                                ? new WorkerLine(host, node, this::begin, this::pushed)
                                : line))
                .orElse(null);
    }

    private void begin(WorkerLine line) {
        if (isHolder) {
            poll(line);
        } else {
            line.addCredit(1 + host.chance(RECORDS_MAX));
        }
    }

    /** Runs an action later, unless the worker dies first. */
    private void after(long millis, Runnable action) {
        int before = incarnation;
        host.after(millis * MILLI, () -> {
            if (incarnation == before) {
                action.run();
            }
        });
    }

    /** Returns how long the work takes. Sometimes that is longer than the lock lasts. */
    private long workMillis() {
        int lockMillis = queue.settings().lockMillis();
        return !phase.isCalm() && host.chance(40) == 0
                ? lockMillis / 2 + host.chance(2 * lockMillis)
                : host.chance(WORK_MILLIS);
    }

    // ---- a native worker

    private void pushed(WorkerLine line, QueueRequest.Records records) {
        for (QueueEvents.Handout handout : records.handouts()) {
            after(workMillis(), () -> {
                work(handout, handout.ranges());
                line.addCredit(
                        handout.ranges().stream().mapToInt(Grant.Range::count).sum());
            });
        }
    }

    private void work(QueueEvents.Handout handout, List<Grant.Range> ranges) {
        List<Ack> acks = decide(handout, ranges);
        send(handout.partition(), acks, 1);
        List<Grant.Range> renewed = renewed(acks);
        if (!renewed.isEmpty()) {
            after(host.chance(queue.settings().lockMillis()), () -> work(handout, renewed));
        }
    }

    private void send(QueuePartition partition, List<Ack> acks, int attempt) {
        WorkerLine line = leader(partition);
        if (line == null || acks.isEmpty()) {
            return;
        }
        line.call(new QueueRequest.Acknowledge(partition, acks, false, host.chance(2) == 0), isRetriable -> {
            // Repeating a confirmed acknowledgement is harmless too (Q5).
            boolean repeats = !Boolean.FALSE.equals(isRetriable) || (!phase.isCalm() && host.chance(30) == 0);
            if (repeats && attempt < ACK_ATTEMPTS) {
                after(host.chance(500 * attempt), () -> send(partition, acks, attempt + 1));
            }
        });
    }

    // ---- a holder

    private void poll(WorkerLine line) {
        line.call(
                new QueueRequest.Poll(1 + host.chance(RECORDS_MAX), POLL_WAIT_MILLIS, host.chance(2) == 0), answer -> {
                    if (answer instanceof QueueRequest.Records records) {
                        hold(line, records.handouts());
                    }
                });
    }

    private void hold(WorkerLine line, List<QueueEvents.Handout> handouts) {
        if (handouts.isEmpty()) {
            poll(line);
        } else {
            QueueEvents.Handout first = handouts.get(0);
            hold(line, first, first.ranges(), workMillis(), () -> hold(line, handouts.subList(1, handouts.size())));
        }
    }

    private void hold(
            WorkerLine line, QueueEvents.Handout handout, List<Grant.Range> ranges, long millis, Runnable next) {
        after(millis, () -> {
            List<Ack> acks = decide(handout, ranges);
            if (acks.isEmpty()) {
                next.run();
                return;
            }
            line.call(new QueueRequest.Acknowledge(handout.partition(), acks, true, true), answer -> {
                if (answer != null && renewed(acks).isEmpty()) {
                    next.run();
                } else if (answer != null) {
                    hold(
                            line,
                            handout,
                            renewed(acks),
                            host.chance(queue.settings().lockMillis()),
                            next);
                }
            });
        });
    }

    // ---- decisions

    private static List<Grant.Range> renewed(List<Ack> acks) {
        return acks.stream()
                .filter(ack -> ack.action() == Ack.Action.RENEW)
                .map(ack -> new Grant.Range(ack.firstOffset(), ack.lastOffset(), 1))
                .toList();
    }

    /** Splits the ranges at random, and decides about each part. */
    private List<Ack> decide(QueueEvents.Handout handout, List<Grant.Range> ranges) {
        List<Ack> acks = new ArrayList<>();
        for (Grant.Range range : ranges) {
            long first = range.firstOffset();
            while (first <= range.lastOffset()) {
                boolean isPoison = first % POISON_EVERY == 0 && range.deliveryCount() <= POISON_FAILURES;
                long beforePoison = first + POISON_EVERY - 1 - first % POISON_EVERY;
                long last =
                        isPoison ? first : Math.min(Math.min(range.lastOffset(), beforePoison), first + host.chance(8));
                Ack.Action action = isPoison ? Ack.Action.RELEASE : action();
                if (action != null) {
                    acks.add(new Ack(
                            first,
                            last,
                            action,
                            isHolder ? null : handout.receipt(),
                            millis(action, first == last),
                            ""));
                    for (long offset = first; offset <= last; offset++) {
                        events.decided(handout.partition(), offset, handout.batchId(offset), action);
                    }
                }
                first = last + 1;
            }
        }
        return acks;
    }

    /** Returns null for records that the worker never acknowledges. */
    private Ack.@Nullable Action action() {
        int percent = phase.isCalm() ? 100 : host.chance(100);
        if (percent < 2) {
            return null;
        } else if (percent < 4) {
            return Ack.Action.REJECT;
        } else if (percent < 7) {
            return Ack.Action.RENEW;
        } else if (percent < 10 && !isHolder) {
            return Ack.Action.RETURN;
        }
        return percent < 18 ? Ack.Action.RELEASE : Ack.Action.ACCEPT;
    }

    /** A record that is put off for an hour must stop no other (L11). In an ordered queue its key would soon fill the bound. */
    private long millis(Ack.Action action, boolean isSingle) {
        if (action != Ack.Action.RELEASE || isHolder || host.chance(3) > 0) {
            return Ack.DEFAULT_MILLIS;
        }
        return isSingle && !queue.settings().mode().isOrdered() && host.chance(10) == 0
                ? HOUR_MILLIS
                : host.chance(1_500);
    }
}
