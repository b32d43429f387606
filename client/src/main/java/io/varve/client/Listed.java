// SPDX-License-Identifier: Apache-2.0
package io.varve.client;

import java.util.List;

/**
 * A list that may be incomplete because a node could not be reached or a requested name does not exist.
 * <i>Immutable.</i>
 *
 * @param <T> the type of the items
 * @param found the items that were found
 * @param errors one error for each missing part; empty if the list is complete
 */
public record Listed<T>(List<T> found, List<VarveException> errors) {
    public Listed {
        found = List.copyOf(found);
        errors = List.copyOf(errors);
    }

    /**
     * Returns the items, provided that the list is complete.
     *
     * @throws VarveException the first error, if there are any
     */
    public List<T> all() {
        if (!errors.isEmpty()) {
            throw errors.get(0);
        }
        return found;
    }
}
