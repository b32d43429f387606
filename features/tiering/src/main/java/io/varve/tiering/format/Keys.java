// SPDX-License-Identifier: Apache-2.0
package io.varve.tiering.format;

import io.varve.metadata.image.RemotePrefix;
import io.varve.proto.tiering.v1.ObjectEntry;
import java.util.HexFormat;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** The keys of a store. Every prefix ends with a slash. A parser returns null for a key that Varve did not write. */
public final class Keys {
    /** The object that identifies the store (O1). */
    public static final String STORE = "store";

    /** Has one directory for each writer (O22). */
    public static final String CLUSTERS = "clusters/";

    private static final Pattern OBJECT = Pattern.compile("(?:.*/)?(\\d{20})-(\\d{1,10})-([0-9a-f]{16})");
    private static final int OFFSET_DIGITS = 20;

    private Keys() {}

    public static String topic(RemotePrefix prefix) {
        return prefix + "/";
    }

    /** Parses the start of any key or prefix under a topic's prefix. */
    public static @Nullable RemotePrefix parseTopic(String key) {
        int slash = key.indexOf('/');
        return slash < 0 ? null : RemotePrefix.parse(key.substring(0, slash)).orElse(null);
    }

    public static String checkpoints(String topicPrefix) {
        return topicPrefix + "checkpoints/";
    }

    /** Checkpoints are listed in the order of their metadata indexes, and then of their times. */
    public static String checkpoint(String topicPrefix, long metadataIndex, long timeMillis) {
        return checkpoints(topicPrefix) + padded(metadataIndex) + "-" + padded(timeMillis);
    }

    public static String cluster(String writer) {
        return CLUSTERS + writer + "/";
    }

    /** The start of the keys of a cluster point. It is not a directory, because some stores keep listing empty ones. */
    public static String point(String writer, long metadataIndex, long timeMillis) {
        return cluster(writer) + padded(metadataIndex) + "-" + padded(timeMillis) + "-";
    }

    /** The directory with the copies that consistent points need of a partition's objects (O24). */
    public static String kept(RemotePrefix prefix, int partition) {
        return partition(topic(prefix) + "kept/", partition);
    }

    public static String partition(String topicPrefix, int partition) {
        return topicPrefix + partition + "/";
    }

    public static String manifest(String partitionPrefix) {
        return partitionPrefix + "manifest";
    }

    /** The key of a data object or a page. */
    public static String object(String partitionPrefix, ObjectEntry entry) {
        return partitionPrefix + padded(entry.getBaseOffset()) + "-" + entry.getLeaderEpoch() + "-"
                + HexFormat.of().toHexDigits(entry.getRandom());
    }

    /** Returns an entry that has only the fields of the key: the base offset, the leader epoch and the random number. */
    public static @Nullable ObjectEntry parseObject(String key) {
        Matcher parts = OBJECT.matcher(key);
        try {
            return parts.matches()
                    ? ObjectEntry.newBuilder()
                            .setBaseOffset(Long.parseLong(parts.group(1)))
                            .setLeaderEpoch(Integer.parseInt(parts.group(2)))
                            .setRandom(HexFormat.fromHexDigitsToLong(parts.group(3)))
                            .build()
                    : null;
        } catch (NumberFormatException tooLarge) {
            return null;
        }
    }

    private static String padded(long number) {
        String digits = Long.toString(number);
        return "0".repeat(OFFSET_DIGITS - digits.length()) + digits;
    }
}
