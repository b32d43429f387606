// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.access;

import java.util.List;
import java.util.Optional;

/**
 * A user and their credentials. <i>Immutable.</i>
 *
 * @param verifiers at most one for each mechanism, in the order of {@link ScramMechanism}
 * @param index of the metadata log entry that last changed the user; tokens issued before it are invalid
 */
public record UserImage(String name, boolean isSuper, List<Verifier> verifiers, long index) {
    public UserImage {
        verifiers = List.copyOf(verifiers);
    }

    public Optional<Verifier> verifier(ScramMechanism mechanism) {
        return verifiers.stream().filter(v -> v.mechanism() == mechanism).findFirst();
    }
}
