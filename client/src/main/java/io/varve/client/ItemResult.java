// SPDX-License-Identifier: Apache-2.0
package io.varve.client;

import java.util.Optional;

/**
 * The result for one item of a batch operation. <i>Immutable.</i>
 *
 * @param <T> the type of the item
 * @param item the partition, group or member, as it was named in the request
 * @param error the failure, or empty on success
 */
public record ItemResult<T>(T item, Optional<VarveException> error) {}
