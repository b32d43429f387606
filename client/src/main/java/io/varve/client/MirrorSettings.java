// SPDX-License-Identifier: Apache-2.0
package io.varve.client;

import java.util.List;
import java.util.Map;

/**
 * What a link copies, and how. A pattern is a name in which {@code *} stands for any characters. <i>Immutable.</i>
 *
 * @param bootstrap the {@code host:port} addresses of a source without credentials; if empty, the nodes read {@code NAME.properties} in
 *     their {@code mirror.sources.dir}
 * @param topics patterns for the topics to copy
 * @param excludedTopics patterns for the topics to leave out
 * @param groups patterns for the groups and queues whose offsets are copied
 * @param configs topic configs that mirror topics get instead of the source's
 * @param throttleBytesPerSecond the most that each node fetches; 0 for no limit
 * @param adopt whether demoted local topics become mirrors of the source's topics of the same name
 */
public record MirrorSettings(
        List<String> bootstrap,
        List<String> topics,
        List<String> excludedTopics,
        List<String> groups,
        Map<String, String> configs,
        long throttleBytesPerSecond,
        boolean adopt) {
    public MirrorSettings {
        bootstrap = List.copyOf(bootstrap);
        topics = List.copyOf(topics);
        excludedTopics = List.copyOf(excludedTopics);
        groups = List.copyOf(groups);
        configs = Map.copyOf(configs);
    }

    /** Selects these topics and all groups of the source in the link's file. */
    public static MirrorSettings ofTopics(String... patterns) {
        return new MirrorSettings(List.of(), List.of(patterns), List.of(), List.of("*"), Map.of(), 0, false);
    }

    /** Returns a copy with these addresses, which the nodes accept only if they set {@code mirror.allow.bootstrap}. */
    public MirrorSettings withBootstrap(String... addresses) {
        return new MirrorSettings(
                List.of(addresses), topics, excludedTopics, groups, configs, throttleBytesPerSecond, adopt);
    }
}
