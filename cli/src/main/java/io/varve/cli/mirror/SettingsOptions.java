// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.mirror;

import io.varve.cli.CommandFailure;
import io.varve.cli.Units;
import io.varve.cli.config.RetentionUnit;
import io.varve.proto.v1.MirrorSettings;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options that set a link's settings, except for its topics. Confined to the thread of the command. */
final class SettingsOptions {
    /** The settings before any option is applied. */
    static final MirrorSettings EVERYTHING =
            MirrorSettings.newBuilder().addTopics("*").addGroups("*").build();

    @Option(
            names = "--source",
            paramLabel = "HOST:PORT",
            split = ",",
            converter = LinkCommand.Name.class,
            description =
                    "The Kafka addresses of a source that needs no credentials, if the nodes set mirror.allow.bootstrap."
                            + " Without it, every node reads LINK.properties in its mirror.sources.dir.")
    private List<String> source = List.of();

    @Option(
            names = "--exclude",
            paramLabel = "PATTERN",
            split = ",",
            converter = LinkCommand.Name.class,
            description = "Leave these topics out.")
    private List<String> excluded = List.of();

    @Option(
            names = "--groups",
            paramLabel = "PATTERN",
            split = ",",
            converter = LinkCommand.Name.class,
            description = "Copy the committed offsets of these groups and queues. A new link copies those of all.")
    private List<String> groups = List.of();

    @Option(names = "--no-groups", description = "Copy no committed offsets.")
    private boolean noGroups;

    @Option(
            names = {"-c", "--config"},
            paramLabel = "KEY=VALUE",
            description = "Give the mirror topics this config instead of the source's. May be repeated.")
    private Map<String, String> configs = new LinkedHashMap<>();

    @Option(
            names = "--throttle",
            paramLabel = "RATE",
            converter = Units.PerSecond.class,
            description = "Limit the rate at which each node fetches, such as 50MB/s, or none.")
    private @Nullable Long bytesPerSecond;

    @Option(
            names = "--adopt",
            description = "Continue demoted local topics as mirrors of the source's topics, instead of skipping them.")
    private boolean adopt;

    @Option(
            names = "--cluster",
            negatable = true,
            description =
                    "Follow a whole Varve cluster: also its users, ACLs, quotas, configs, schemas and MQTT state, with removals."
                            + " Both clusters need the same backup.key.file, and the link must log in as a super user.")
    private @Nullable Boolean cluster;

    @Option(
            names = "--prune",
            negatable = true,
            description = "Remove the groups and queues that the link copied when the source no longer has them.")
    private @Nullable Boolean prune;

    boolean isCluster() {
        return Boolean.TRUE.equals(cluster);
    }

    /** Returns the settings with the given options in place of their values. */
    MirrorSettings.Builder applyTo(MirrorSettings base, List<String> topics) {
        if (noGroups && !groups.isEmpty()) {
            throw CommandFailure.usage("--groups and --no-groups exclude each other", "omit one of them");
        }
        RetentionUnit.require(configs);
        MirrorSettings.Builder settings = base.toBuilder().setAdopt(base.getAdopt() || adopt);
        configs.forEach((key, value) -> settings.putConfigs(key.strip(), value.strip()));
        if (!topics.isEmpty()) {
            settings.clearTopics().addAllTopics(topics);
        }
        if (!source.isEmpty()) {
            settings.clearBootstrap().addAllBootstrap(source);
        }
        if (!excluded.isEmpty()) {
            settings.clearExcludedTopics().addAllExcludedTopics(excluded);
        }
        if (noGroups || !groups.isEmpty()) {
            settings.clearGroups().addAllGroups(groups);
        }
        if (cluster != null) {
            settings.setCluster(cluster);
        }
        if (prune != null) {
            settings.setPrune(prune);
        }
        if (bytesPerSecond != null) {
            settings.setThrottleBytesPerSecond(bytesPerSecond);
        }
        return settings;
    }
}
