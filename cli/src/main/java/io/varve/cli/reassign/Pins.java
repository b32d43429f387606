// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.reassign;

import static io.varve.proto.v1.PlacementServiceGrpc.getPinPartitionsMethod;

import io.varve.cli.AdminCalls;
import io.varve.cli.NodeIds;
import io.varve.cli.PartitionName;
import io.varve.cli.Table;
import io.varve.proto.v1.PinPartitionsRequest;
import io.varve.proto.v1.PinnedPartitions;
import java.util.List;

/** Sets and lists partition pins. Stateless. */
final class Pins {
    private Pins() {}

    static List<PinnedPartitions> of(List<PartitionName> names) {
        return names.stream()
                .map(name -> {
                    var one = PinnedPartitions.newBuilder().setTopic(name.topic());
                    name.partition().ifPresent(one::addPartitions);
                    return one.build();
                })
                .toList();
    }

    /** Sets or removes the pins, and returns the line that reports it. */
    static String set(AdminCalls calls, List<PinnedPartitions> topics, boolean pinned) {
        var request = PinPartitionsRequest.newBuilder()
                .addAllTopics(topics)
                .setPinned(pinned)
                .build();
        int count = calls.call(getPinPartitionsMethod(), request).getPartitions();
        return count + (count == 1 ? " partition is " : " partitions are ") + (pinned ? "pinned" : "unpinned");
    }

    static String render(List<PinnedPartitions> pinned) {
        if (pinned.isEmpty()) {
            return "no partition is pinned\n";
        }
        Table table = new Table("TOPIC", "PINNED PARTITIONS");
        pinned.forEach(one -> table.row(one.getTopic(), NodeIds.text(one.getPartitionsList())));
        return table.render();
    }
}
