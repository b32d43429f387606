// SPDX-License-Identifier: Apache-2.0
package io.varve.tiering.store;

/** The store of the other tests behaves like the real ones. */
class MemoryStoreTest extends ObjectStoreContract {
    private final MemoryStore store = new MemoryStore(() -> 1);

    @Override
    ObjectStore store() {
        return store;
    }
}
