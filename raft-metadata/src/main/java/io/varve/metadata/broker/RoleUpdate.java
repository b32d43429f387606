// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.broker;

import java.util.Collections;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * The effect of a metadata update on one node's replicas. <i>Immutable.</i>
 *
 * @param changes in execution order: a deletion precedes the replica that replaces it
 * @param changedMembers nodes that were registered, fenced or unfenced, or began to shut down; if there are any, every hosted partition must
 *     receive the new membership, even if it has no change of its own (P19, P20)
 */
public record RoleUpdate(List<RoleChange> changes, SortedSet<Integer> changedMembers) {

    public RoleUpdate {
        changes = List.copyOf(changes);
        changedMembers = Collections.unmodifiableSortedSet(new TreeSet<>(changedMembers));
    }

    public boolean membersChanged() {
        return !changedMembers.isEmpty();
    }
}
