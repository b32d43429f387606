// SPDX-License-Identifier: Apache-2.0
package io.varve.client;

import java.util.Optional;

/**
 * The result of deleting one topic. <i>Immutable.</i>
 *
 * @param error the failure, or empty on success
 */
public record DeleteTopicResult(String name, Optional<VarveException> error) {}
