// SPDX-License-Identifier: Apache-2.0
package io.varve.node.logging;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.turbo.TurboFilter;
import ch.qos.logback.core.spi.FilterReply;
import io.varve.transport.DirectMemory;
import org.jspecify.annotations.Nullable;
import org.slf4j.Marker;

/**
 * Counts the failed allocations of direct memory that anything logs, even at a disabled level. This is the only way to learn of those in Ratis
 * and in the JDK's own buffers. It filters nothing. <i>Thread-safe.</i>
 */
final class AllocationFailureFilter extends TurboFilter {
    @Override
    public FilterReply decide(
            @Nullable Marker marker,
            Logger logger,
            Level level,
            @Nullable String format,
            @Nullable Object @Nullable [] arguments,
            @Nullable Throwable thrown) {
        DirectMemory.countIfFailure(thrown);
        if (arguments != null && arguments.length > 0 && arguments[arguments.length - 1] instanceof Throwable last) {
            DirectMemory.countIfFailure(last);
        }
        return FilterReply.NEUTRAL;
    }
}
