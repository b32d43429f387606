// SPDX-License-Identifier: Apache-2.0
package io.varve.node.metrics;

import io.micrometer.core.instrument.Meter;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.config.MeterFilter;
import java.util.Map;

/** Marks released metrics that have been renamed. They are still exported, and their help text names the replacement. Stateless. */
final class ReplacedNames implements MeterFilter {

    /** The prefix of a deprecated metric's help text. */
    static final String DEPRECATED = "deprecated, use ";

    private static final Map<String, String> REPLACEMENTS = Map.of(
            "varve.disk.throttle.ms", "varve_disk_throttle_seconds",
            "process.cpu.time", "process_cpu_seconds_total",
            "system.cpu.count", "system_cpus");

    @Override
    public Meter.Id map(Meter.Id id) {
        String replacement = REPLACEMENTS.get(id.getName());
        return replacement == null
                ? id
                : new Meter.Id(
                        id.getName(), Tags.of(id.getTags()), id.getBaseUnit(), DEPRECATED + replacement, id.getType());
    }
}
