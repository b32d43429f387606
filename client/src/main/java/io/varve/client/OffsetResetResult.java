// SPDX-License-Identifier: Apache-2.0
package io.varve.client;

import java.util.Optional;
import java.util.OptionalLong;

/**
 * The result of resetting a group's committed offset for one partition. <i>Immutable.</i>
 *
 * @param oldOffset the committed offset before the reset; empty if there was none
 * @param newOffset the committed offset after the reset, or the offset that a preview would commit; empty on failure
 * @param error the failure, or empty on success
 */
public record OffsetResetResult(
        TopicPartition partition, OptionalLong oldOffset, OptionalLong newOffset, Optional<VarveException> error) {}
