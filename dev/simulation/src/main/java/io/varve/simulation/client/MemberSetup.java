// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.client;

import java.util.List;

/**
 * What a simulated member of a group is. <i>Immutable.</i>
 *
 * @param number names it, also in its member ids
 * @param instance of a static member; empty for none
 */
public record MemberSetup(int number, String group, String instance, List<String> topics, List<Integer> nodes) {
    public MemberSetup {
        topics = List.copyOf(topics);
        nodes = List.copyOf(nodes);
    }
}
