// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.controller;

import io.varve.metadata.image.MetadataImage;
import java.util.Map;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/**
 * The cluster configs of healing. A value that this release does not understand counts as absent. <i>Immutable.</i>
 *
 * @param replaceAfterMillis how long a node must be down before its replicas are replaced; empty for never
 * @param bytesPerSecond the throttle of the reassignments; 0 for no limit
 */
public record HealingConfig(OptionalLong replaceAfterMillis, boolean rebalance, long bytesPerSecond) {

    public static final String REPLACE_AFTER = "healing.replace.after.ms";
    public static final String REBALANCE = "healing.rebalance.enable";
    public static final String THROTTLE = "healing.bytes.per.second";

    static HealingConfig of(MetadataImage image) {
        Map<String, String> configs = image.entityConfigs().cluster();
        return new HealingConfig(
                number(configs.get(REPLACE_AFTER)),
                Boolean.parseBoolean(configs.get(REBALANCE)),
                number(configs.get(THROTTLE)).orElse(0));
    }

    boolean isEnabled() {
        return rebalance || replaceAfterMillis.isPresent();
    }

    private static OptionalLong number(@Nullable String text) {
        try {
            long value = text == null ? -1 : Long.parseLong(text);
            return value < 0 ? OptionalLong.empty() : OptionalLong.of(value);
        } catch (NumberFormatException e) {
            return OptionalLong.empty();
        }
    }
}
