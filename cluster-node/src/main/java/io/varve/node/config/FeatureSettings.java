// SPDX-License-Identifier: Apache-2.0
package io.varve.node.config;

import java.util.List;

/**
 * The settings of one feature, which are read and described without a running node. <i>Immutable.</i>
 *
 * @param title the heading in {@code varve node settings} and in the reference
 * @param before the title of the section that follows it there
 */
public record FeatureSettings(String title, String before, List<SettingKey<?>> keys, Reader reader) {
    /** Takes every key, and returns the record that {@link NodeConfig#feature} finds by its class. */
    public interface Reader {
        Record read(SettingValues values, StorageConfig storage, MemoryConfig memory);
    }
}
