// SPDX-License-Identifier: Apache-2.0
package io.varve.client;

/** Whether a failed operation may have taken effect. */
public enum Outcome {
    /** The operation was not applied and never will be. */
    NOT_APPLIED,
    /** The operation may have been applied, or may still be applied later. Repeating it may apply it twice. */
    INDETERMINATE
}
