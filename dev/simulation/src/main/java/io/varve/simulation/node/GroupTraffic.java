// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.node;

import io.varve.group.GroupCoordinator;
import io.varve.simulation.client.MemberSetup;
import io.varve.simulation.client.OperatorView;
import io.varve.simulation.client.SimMember;
import io.varve.simulation.client.SimOperator;
import java.util.ArrayList;
import java.util.List;

/** Members of two groups, and the topic that keeps these. */
final class GroupTraffic {
    /** One in each partition of the topic that keeps them: more of these would only cost time. */
    private static final List<String> GROUPS = List.of("readers", "copiers");

    /** What links take at once, with their tight limits. */
    private static final int MAX_BATCH_BYTES = 4_000;

    private static final long AGAIN_NANOS = 500_000_000L;

    private final World world;
    private final OperatorView view;
    private final SimOperator operator;
    private final int replicas;
    private final List<SimMember> members = new ArrayList<>();

    /** @param topics that there will be */
    GroupTraffic(World world, OperatorView view, SimOperator operator, List<String> topics, int replicas) {
        this.world = world;
        this.view = view;
        this.operator = operator;
        this.replicas = replicas;
        List<Integer> nodes = new ArrayList<>();
        for (int node = 1; node <= world.plan().shape().nodes(); node++) {
            nodes.add(node);
        }
        for (int i = 0; i < world.plan().shape().members(); i++) {
            // The second group reads one topic only; every third member is static.
            MemberSetup setup = new MemberSetup(
                    i,
                    GROUPS.get(i % GROUPS.size()),
                    i % 3 == 2 ? "seat-" + i : "",
                    i % GROUPS.size() == 0 ? topics : topics.subList(0, 1),
                    nodes);
            members.add(new SimMember(world.newClient(), setup, world.checker().groups()));
        }
    }

    void begin() {
        if (!members.isEmpty()) {
            createTopic();
            members.forEach(SimMember::start);
            world.scheduler()
                    .at(world.plan().shape().calmNanos(), "members are calm", () -> members.forEach(SimMember::calm));
        }
    }

    /** Until it is there: the first attempts may come before there are enough nodes. */
    private void createTopic() {
        if (view.committed().topic(GroupCoordinator.TOPIC).isEmpty()) {
            operator.createInternalTopic(GroupCoordinator.TOPIC, GROUPS.size(), replicas, MAX_BATCH_BYTES);
            world.scheduler().after(AGAIN_NANOS, "create the topic of groups", this::createTopic);
        }
    }
}
