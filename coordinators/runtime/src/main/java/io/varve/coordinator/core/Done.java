// SPDX-License-Identifier: Apache-2.0
package io.varve.coordinator.core;

/** The answer of an operation that has no result. */
public enum Done {
    DONE
}
