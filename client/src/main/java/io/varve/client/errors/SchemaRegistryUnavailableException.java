// SPDX-License-Identifier: Apache-2.0
package io.varve.client.errors;

import io.varve.client.ErrorDetails;
import io.varve.client.VarveException;

/**
 * The schema registry cannot be asked. A record that needs it is not at fault, so consumers deliver it again, and
 * neither skip it nor count a failed attempt.
 */
public final class SchemaRegistryUnavailableException extends VarveException {
    private static final long serialVersionUID = 1L;

    public SchemaRegistryUnavailableException(ErrorDetails details) {
        super(details);
    }
}
