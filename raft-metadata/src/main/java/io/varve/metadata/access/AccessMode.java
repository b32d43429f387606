// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.access;

/** Whether the cluster enforces ACLs. The mode applies to all nodes. */
public enum AccessMode {
    /** ACLs are ignored. */
    OFF,
    /** Every request is allowed, and nodes record those that ACLs would have denied. */
    OBSERVE,
    /** A request is denied unless the ACLs allow it. */
    ENFORCE
}
