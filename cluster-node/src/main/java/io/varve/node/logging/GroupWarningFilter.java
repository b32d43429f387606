// SPDX-License-Identifier: Apache-2.0
package io.varve.node.logging;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.turbo.TurboFilter;
import ch.qos.logback.core.spi.FilterReply;
import org.jspecify.annotations.Nullable;
import org.slf4j.Marker;

/**
 * Replaces the stack trace in a warning of Kafka's group state machine with the exception's message. Such a warning is about a client's input, such
 * as a subscription that cannot be parsed, and no fault of the node. <i>Thread-safe.</i>
 */
final class GroupWarningFilter extends TurboFilter {
    @Override
    public FilterReply decide(
            @Nullable Marker marker,
            Logger logger,
            Level level,
            @Nullable String format,
            @Nullable Object @Nullable [] arguments,
            @Nullable Throwable thrown) {
        if (thrown == null
                || level != Level.WARN
                || !logger.getName().startsWith("org.apache.kafka.coordinator.group")) {
            return FilterReply.NEUTRAL;
        }
        logger.warn("{} ({})", format, thrown.getMessage());
        return FilterReply.DENY;
    }
}
