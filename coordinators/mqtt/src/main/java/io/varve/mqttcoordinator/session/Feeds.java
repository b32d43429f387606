// SPDX-License-Identifier: Apache-2.0
package io.varve.mqttcoordinator.session;

import io.varve.mqttcoordinator.link.MqttView;
import io.varve.mqttcoordinator.route.DataPartition;
import io.varve.mqttcoordinator.route.Route;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** One feed for each partition of the topics that have an outward route. */
final class Feeds {
    private final Shard shard;
    private Map<DataPartition, Feed> feeds = new TreeMap<>();

    Feeds(Shard shard) {
        this.shard = shard;
    }

    Collection<Feed> all() {
        return feeds.values();
    }

    @Nullable
    Feed of(DataPartition partition) {
        return feeds.get(partition);
    }

    void endTurn() {
        feeds.forEach((partition, feed) -> feed.send());
    }

    void followRoutes() {
        MqttView view = shard.cores.view();
        Map<DataPartition, Feed> before = feeds;
        feeds = new TreeMap<>();
        for (UUID topic : new TreeSet<>(view.topics().keySet())) {
            List<Route> outward = view.routes().outwardOf(topic);
            for (int i = 0; !outward.isEmpty() && i < view.partitionCount(topic); i++) {
                DataPartition partition = new DataPartition(topic, i);
                Feed feed = before.remove(partition);
                long start = outward.stream()
                        .mapToLong(route -> route.startOffset(partition.partition()))
                        .min()
                        .orElse(0);
                feeds.put(
                        partition,
                        feed != null
                                ? feed
                                : new Feed(
                                        shard,
                                        partition,
                                        Math.max(start, shard.writer.storedPositions.get(partition))));
            }
        }
        before.values().forEach(Feed::close);
    }

    /** Fills in the ends of these feeds, and then runs the task. Until its end is known, nothing in a partition counts. */
    void findEnds(List<Feed> of, Offsets ends, Runnable then) {
        int[] missing = {of.size()};
        for (Feed feed : of) {
            ends.set(feed.partition, Long.MAX_VALUE);
            feed.withEnd(offset -> {
                ends.set(feed.partition, offset);
                if (--missing[0] == 0) {
                    then.run();
                }
            });
        }
        if (of.isEmpty()) {
            then.run();
        }
    }

    Offsets positions() {
        Offsets positions = new Offsets();
        feeds.forEach((partition, feed) -> positions.set(partition, feed.position));
        return positions;
    }
}
