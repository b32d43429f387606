// SPDX-License-Identifier: Apache-2.0
package io.varve.mirror.api;

import java.util.Map;
import java.util.Set;

/**
 * The configs of a topic, a broker or a group.
 *
 * @param values the effective values, sorted by name. Secrets and configs without a value are left out.
 * @param overridden the names of those that are set on the resource itself, and not inherited or defaults
 */
public record SourceConfigs(Map<String, String> values, Set<String> overridden) {}
