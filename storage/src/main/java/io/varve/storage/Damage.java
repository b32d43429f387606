// SPDX-License-Identifier: Apache-2.0
package io.varve.storage;

/**
 * The reason why a log is out of service (P34): data at {@code offset} that had been durable is corrupt or missing. The log was not
 * truncated.
 *
 * <p><i>Immutable.</i>
 */
public record Damage(long offset, String detail) {}
