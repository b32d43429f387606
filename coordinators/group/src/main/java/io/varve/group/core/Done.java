// SPDX-License-Identifier: Apache-2.0
package io.varve.group.core;

/** The answer of operations that have nothing to tell. */
public enum Done {
    DONE
}
