// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.machine;

/** The position of a command in the log. <i>Immutable.</i> The term is that of the leader that appended it. */
public record ApplyContext(long index, long term) {}
