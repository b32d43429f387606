// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.access;

/** A SCRAM credential, which verifies a password without storing it. <i>Immutable.</i> */
public record Verifier(
        ScramMechanism mechanism, SecretBytes salt, int iterations, SecretBytes storedKey, SecretBytes serverKey) {}
