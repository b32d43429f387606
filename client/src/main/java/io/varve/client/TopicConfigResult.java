// SPDX-License-Identifier: Apache-2.0
package io.varve.client;

import java.util.List;
import java.util.Optional;

/**
 * The result of changing the configs of one topic. <i>Immutable.</i>
 *
 * @param configs the configs that the change named, ordered by name; empty on failure
 * @param error the failure, whose message lists every problem; empty on success
 */
public record TopicConfigResult(String topic, List<Changed> configs, Optional<VarveException> error) {
    public TopicConfigResult {
        configs = List.copyOf(configs);
    }

    /**
     * One config before and after the change.
     *
     * @param after the new effective value, or the value that a validated change would set
     * @param source the source of the new value: {@link ConfigValue.Source#TOPIC} or {@link ConfigValue.Source#DEFAULT}
     * @param takesEffect when the change takes effect, as a phrase such as {@code with the next batch}
     */
    public record Changed(String name, String before, String after, ConfigValue.Source source, String takesEffect) {}
}
