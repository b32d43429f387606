// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.image;

import java.util.Collections;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * What an operator chose for a mirror link. <i>Immutable.</i> It holds no credentials (X2).
 *
 * @param bootstrap the source's addresses as {@code host:port}; empty if each node reads them from the link's source file
 * @param configs topic configs that every mirror topic gets in place of the source's (X15)
 * @param throttleBytesPerSecond the limit for each node, or 0 for none
 * @param adopt whether selected read-only topics become mirrors (X23)
 * @param cluster whether the link copies the cluster state too (X26), which implies {@code prune}
 * @param prune whether the link removes the groups and queues that the source no longer has (X27)
 */
public record LinkSpec(
        List<String> bootstrap,
        Selection topics,
        Selection groups,
        SortedMap<String, String> configs,
        long throttleBytesPerSecond,
        boolean adopt,
        boolean cluster,
        boolean prune) {

    private static final List<String> OMITTED_PREFIXES = List.of("__", "_confluent", "_redpanda");

    public LinkSpec {
        bootstrap = List.copyOf(bootstrap);
        configs = Collections.unmodifiableSortedMap(new TreeMap<>(configs));
    }

    public LinkSpec(
            List<String> bootstrap,
            Selection topics,
            Selection groups,
            SortedMap<String, String> configs,
            long throttleBytesPerSecond,
            boolean adopt) {
        this(bootstrap, topics, groups, configs, throttleBytesPerSecond, adopt, false, false);
    }

    /** Returns the feature level that these settings need. */
    public int level() {
        return cluster || prune ? FeatureRange.CLUSTER_COPIES : FeatureRange.MIRRORING;
    }

    /** The names that match a pattern of {@code include} and none of {@code exclude}. In a pattern, {@code *} stands for any text. */
    public record Selection(List<String> include, List<String> exclude) {
        public static final Selection ALL = of("*");

        public Selection {
            include = List.copyOf(include);
            exclude = List.copyOf(exclude);
        }

        public static Selection of(String... include) {
            return new Selection(List.of(include), List.of());
        }

        public boolean contains(String name) {
            return include.stream().anyMatch(pattern -> matches(pattern, name))
                    && exclude.stream().noneMatch(pattern -> matches(pattern, name));
        }

        /** Returns the included patterns that have no wildcard and are not excluded. */
        public List<String> literals() {
            return include.stream()
                    .filter(pattern -> pattern.indexOf('*') < 0 && contains(pattern))
                    .toList();
        }

        public static boolean matches(String pattern, String name) {
            int star = pattern.indexOf('*');
            if (star < 0) {
                return pattern.equals(name);
            }
            if (!name.regionMatches(0, pattern, 0, star)) {
                return false;
            }
            int position = star;
            for (int next = pattern.indexOf('*', star + 1); next >= 0; next = pattern.indexOf('*', star + 1)) {
                int found = name.indexOf(pattern.substring(star + 1, next), position);
                if (found < 0) {
                    return false;
                }
                position = found + next - star - 1;
                star = next;
            }
            String suffix = pattern.substring(star + 1);
            return name.length() - position >= suffix.length() && name.endsWith(suffix);
        }
    }

    /** Returns a link from its source file that copies these topics and all groups. */
    public static LinkSpec of(String... topics) {
        return new LinkSpec(List.of(), Selection.of(topics), Selection.ALL, new TreeMap<>(), 0, false);
    }

    /** X15: wildcards omit the internal topics of Kafka, Confluent and Redpanda, which must be named in full. */
    public boolean selectsTopic(String name) {
        return topics.contains(name)
                && (OMITTED_PREFIXES.stream().noneMatch(name::startsWith)
                        || topics.include().contains(name));
    }
}
