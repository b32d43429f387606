// SPDX-License-Identifier: Apache-2.0
package io.varve.replication;

/**
 * A replica has lost or corrupted data that was durable (P34, P35). It must neither lead nor count as in sync, and its node reports it to
 * the controller.
 */
public final class DamageException extends InvariantException {
    private static final long serialVersionUID = 1L;

    public DamageException(String message) {
        super(message);
    }
}
