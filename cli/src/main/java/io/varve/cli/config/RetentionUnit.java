// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.config;

import io.varve.cli.CommandFailure;
import java.util.Map;

/** Catches a retention whose unit was forgotten. The APIs take plain milliseconds, as Kafka's do, so the nodes cannot. Stateless. */
public final class RetentionUnit {

    private RetentionUnit() {}

    /** Throws a usage error for a retention of less than a second that has no unit. */
    public static void require(Map<String, String> configs) {
        require(configs, "");
    }

    /** @param moreHint ends the hint */
    static void require(Map<String, String> configs, String moreHint) {
        configs.forEach((key, value) -> {
            String name = key.strip();
            String number = value.strip();
            if (name.matches("(topic[.]default[.]|log[.])?retention[.]ms") && number.matches("0*[1-9]\\d{0,2}")) {
                throw CommandFailure.usage(
                        name + "=" + number + " has no unit, so records would be deleted after " + number + " ms",
                        "write %1$s=%2$sd for days, %2$sh for hours, or %2$sms for milliseconds".formatted(name, number)
                                + moreHint);
            }
        });
    }
}
