// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.access;

/** What a password is checked against, and cannot be computed from. *Immutable.* */
public record Verifier(
        ScramMechanism mechanism, SecretBytes salt, int iterations, SecretBytes storedKey, SecretBytes serverKey) {}
