// SPDX-License-Identifier: Apache-2.0
package io.varve.cli;

import io.varve.client.TopicPartition;
import java.util.List;
import java.util.OptionalInt;
import picocli.CommandLine.ITypeConverter;

/**
 * A partition as people write it: {@code orders:1} or {@code orders/1}, or {@code orders} for all of a topic. Immutable.
 *
 * @param partition empty for all of the topic
 */
public record PartitionName(String topic, OptionalInt partition) {

    /** Topic names contain neither a colon nor a slash. */
    public static PartitionName parse(String text) {
        int colon = Math.max(text.lastIndexOf(':'), text.lastIndexOf('/'));
        if (colon < 0) {
            return new PartitionName(text, OptionalInt.empty());
        }
        String number = text.substring(colon + 1);
        if (colon == 0 || !number.matches("\\d{1,9}")) {
            throw CommandFailure.usage(
                    "'" + text + "' is not a partition", "write TOPIC:PARTITION, for example orders:0");
        }
        return new PartitionName(text.substring(0, colon), OptionalInt.of(Integer.parseInt(number)));
    }

    /** Checks that a command was given either partitions or {@code --all}. */
    public static void requireEither(List<PartitionName> names, boolean all, String command, String hint) {
        if (all == !names.isEmpty()) {
            throw CommandFailure.usage(command + " needs partitions or --all" + (all ? ", and not both" : ""), hint);
        }
    }

    /** Returns the partition, or throws a usage error if this names a whole topic. */
    public TopicPartition single() {
        return TopicPartition.of(
                topic,
                partition.orElseThrow(() -> CommandFailure.usage(
                        "'" + topic + "' is a topic, but a partition is needed",
                        "write TOPIC:PARTITION, for example " + topic + ":0")));
    }

    @Override
    public String toString() {
        return partition.isPresent() ? topic + ":" + partition.getAsInt() : topic;
    }

    public static final class Converter implements ITypeConverter<PartitionName> {
        @Override
        public PartitionName convert(String value) {
            return parse(value);
        }
    }
}
