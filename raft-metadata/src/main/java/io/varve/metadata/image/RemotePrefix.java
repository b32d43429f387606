// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.image;

import io.varve.proto.Uuids;
import java.util.Comparator;
import java.util.Optional;
import java.util.UUID;

/**
 * Names the objects of one topic in the remote store. <i>Immutable.</i>
 *
 * @param number how many prefixes of this topic were removed before it, so that enabling tiering again never finds old objects (O14)
 */
public record RemotePrefix(UUID topicId, int number) implements Comparable<RemotePrefix> {

    private static final Comparator<RemotePrefix> ORDER =
            Comparator.comparing(RemotePrefix::topicId).thenComparingInt(RemotePrefix::number);

    /** Returns the prefix whose {@link #toString} is exactly this text, or empty if there is none. */
    public static Optional<RemotePrefix> parse(String text) {
        int dot = text.indexOf('.');
        try {
            var prefix = new RemotePrefix(
                    Uuids.fromText(text.substring(0, Math.max(0, dot))), Integer.parseInt(text.substring(dot + 1)));
            return Optional.of(prefix).filter(p -> p.number >= 0 && p.toString().equals(text));
        } catch (IllegalArgumentException e) {
            return Optional.empty();
        }
    }

    public static RemotePrefix of(io.varve.proto.metadata.v1.RemotePrefix in) {
        return new RemotePrefix(Uuids.fromBytes(in.getTopicId()), in.getNumber());
    }

    public io.varve.proto.metadata.v1.RemotePrefix toProto() {
        return io.varve.proto.metadata.v1.RemotePrefix.newBuilder()
                .setTopicId(Uuids.toBytes(topicId))
                .setNumber(number)
                .build();
    }

    @Override
    public int compareTo(RemotePrefix other) {
        return ORDER.compare(this, other);
    }

    /** Returns {@code TOPIC_ID.N}, with which the keys begin. This is part of the store's format. */
    @Override
    public String toString() {
        return Uuids.toText(topicId) + "." + number;
    }
}
