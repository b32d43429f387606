// SPDX-License-Identifier: Apache-2.0
package io.varve.node.metrics;

import io.micrometer.core.instrument.Meter;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.config.MeterFilter;
import java.util.Map;

/** Names that were released and have better ones now: they stay, and their help says what to read. Stateless. */
final class ReplacedNames implements MeterFilter {

    /** How the help of such a name begins. */
    static final String DEPRECATED = "deprecated, use ";

    private static final Map<String, String> INSTEAD = Map.of(
            "varve.disk.throttle.ms", "varve_disk_throttle_seconds",
            "process.cpu.time", "process_cpu_seconds_total",
            "system.cpu.count", "system_cpus");

    @Override
    public Meter.Id map(Meter.Id id) {
        String instead = INSTEAD.get(id.getName());
        return instead == null
                ? id
                : new Meter.Id(
                        id.getName(), Tags.of(id.getTags()), id.getBaseUnit(), DEPRECATED + instead, id.getType());
    }
}
