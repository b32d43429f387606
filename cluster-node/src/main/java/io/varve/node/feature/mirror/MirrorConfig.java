// SPDX-License-Identifier: Apache-2.0
package io.varve.node.feature.mirror;

import io.varve.node.config.FeatureSettings;
import io.varve.node.config.SettingKey;
import java.nio.file.Path;
import java.util.List;

/**
 * How this node finds the sources of mirror links (X2). <i>Immutable.</i>
 *
 * @param sourcesDirectory need not exist
 */
public record MirrorConfig(Path sourcesDirectory, boolean allowsBootstrap) {
    private static final SettingKey<String> SOURCES_DIRECTORY = SettingKey.directory(
                    "mirror.sources.dir",
                    "The directory of the source files of mirror links. NAME.properties has the addresses and credentials"
                            + " of link NAME. Every node needs the same files, and reloads them without a restart. Set it"
                            + " when they are mounted elsewhere.")
            .withDefaultNote("mirror-sources/ in the storage directory");
    private static final SettingKey<Boolean> ALLOW_BOOTSTRAP = SettingKey.flag(
            "mirror.allow.bootstrap",
            false,
            "Whether varve mirror create --source may name a source that has no source file. A super user can then"
                    + " make this node connect to other hosts. Set it on every node of a development cluster.");

    public static final FeatureSettings SETTINGS = new FeatureSettings(
            "Mirroring",
            "Memory",
            List.of(SOURCES_DIRECTORY, ALLOW_BOOTSTRAP),
            (values, storage, memory) -> new MirrorConfig(
                    values.within(storage.directory(), "mirror-sources", SOURCES_DIRECTORY),
                    values.take(ALLOW_BOOTSTRAP)));
}
