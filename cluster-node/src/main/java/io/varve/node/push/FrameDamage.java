// SPDX-License-Identifier: Apache-2.0
package io.varve.node.push;

/** Thrown for a corrupt or malformed frame from another node. The stream that carried it must be closed. */
final class FrameDamage extends Exception {

    private static final long serialVersionUID = 1;

    FrameDamage(String message) {
        super(message);
    }
}
