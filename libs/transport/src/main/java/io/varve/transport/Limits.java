// SPDX-License-Identifier: Apache-2.0
package io.varve.transport;

import java.time.Duration;

/** Checks of settings, with messages that name the setting and both numbers. */
final class Limits {
    private Limits() {}

    static void atLeast(String name, int value, int minimum) {
        if (value < minimum) {
            throw new IllegalArgumentException(name + " is " + value + ", but it must be at least " + minimum);
        }
    }

    static void positive(String name, Duration value) {
        if (value.isZero() || value.isNegative()) {
            throw new IllegalArgumentException(name + " is " + value + ", but it must be above zero");
        }
    }
}
