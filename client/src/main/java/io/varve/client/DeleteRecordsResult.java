// SPDX-License-Identifier: Apache-2.0
package io.varve.client;

import java.util.Optional;

/**
 * The result of deleting records from one partition. <i>Immutable.</i>
 *
 * @param logStartOffset the log start offset after the deletion, or -1 on failure
 * @param error the failure, or empty on success
 */
public record DeleteRecordsResult(TopicPartition partition, long logStartOffset, Optional<VarveException> error) {}
