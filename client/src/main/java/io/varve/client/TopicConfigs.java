// SPDX-License-Identifier: Apache-2.0
package io.varve.client;

import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;

/**
 * The effective configs of a topic. <i>Immutable.</i>
 *
 * @param configs all configs, keyed and ordered by name
 * @param error present if the topic could not be described, for example because it does not exist
 */
public record TopicConfigs(String topic, Map<String, ConfigValue> configs, Optional<VarveException> error) {
    public TopicConfigs {
        configs = Collections.unmodifiableMap(new LinkedHashMap<>(configs));
    }
}
