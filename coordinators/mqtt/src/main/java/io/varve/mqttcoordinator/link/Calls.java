// SPDX-License-Identifier: Apache-2.0
package io.varve.mqttcoordinator.link;

import io.varve.mqttcoordinator.link.MqttView.Leader;
import io.varve.proto.internal.v1.LinkMessage;
import io.varve.proto.internal.v1.LinkRequest;
import io.varve.proto.internal.v1.LinkResponse;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * The requests of one loop that wait for an answer. A request fails when it times out or its receiver's leadership ends. A failure is reported at the
 * next tick, so that a caller can repeat the request at once without spinning. <i>Confined to the loop.</i>
 */
public final class Calls {
    private static final long TIMEOUT_MILLIS = 5000;

    /** A receiver that waits for something answers after this time at the latest. */
    public static final long PARK_MILLIS = 2000;

    private record Call(
            Function<MqttView, Leader> target, Leader leader, long deadlineMillis, Consumer<LinkResponse> callback) {}

    private final Cores cores;
    private final Map<Long, Call> open = new LinkedHashMap<>(); // in the order of their deadlines
    private List<Runnable> failed = new ArrayList<>();

    Calls(Cores cores) {
        this.cores = cores;
    }

    public static boolean isOk(LinkResponse response) {
        return response.getStatus() == LinkResponse.Status.STATUS_OK;
    }

    /** Sends a request to a leader. The callback runs exactly once, and never within this call. Ids rise with every request (M5). */
    public void call(Function<MqttView, Leader> target, LinkRequest.Builder request, Consumer<LinkResponse> callback) {
        Leader leader = target.apply(cores.view());
        if (leader.nodeId() < 0) {
            fail(callback, "the partition has no leader");
            return;
        }
        long id = cores.nextNumber();
        open.put(id, new Call(target, leader, cores.steadyMillis() + TIMEOUT_MILLIS, callback));
        cores.peers().send(leader.nodeId(), LinkMessage.newBuilder().setRequest(request.setId(id)));
    }

    /** Sends a request that needs no answer to a shard. */
    public void tell(int shard, LinkRequest.Builder request) {
        cores.peers()
                .send(
                        cores.view().leader(shard).nodeId(),
                        LinkMessage.newBuilder().setRequest(request.setShard(shard)));
    }

    public void answered(LinkResponse response) {
        Call call = response.getIncarnation() == cores.peers().incarnation() ? open.remove(response.getId()) : null;
        if (call != null && response.getStatus() == LinkResponse.Status.STATUS_UNSPECIFIED) {
            fail(call.callback(), response.getWhy());
        } else if (call != null) {
            call.callback().accept(response);
        }
    }

    public void viewChanged() {
        open.values().removeIf(call -> {
            boolean moved = !call.target().apply(cores.view()).equals(call.leader());
            if (moved) {
                fail(call.callback(), "the leader has changed");
            }
            return moved;
        });
    }

    public void tick() {
        for (Iterator<Call> calls = open.values().iterator(); calls.hasNext(); ) {
            Call call = calls.next();
            if (call.deadlineMillis() > cores.steadyMillis()) {
                break;
            }
            calls.remove();
            fail(
                    call.callback(),
                    "node " + call.leader().nodeId() + " did not answer within " + TIMEOUT_MILLIS + " ms");
        }
        List<Runnable> due = failed;
        failed = new ArrayList<>();
        due.forEach(Runnable::run);
    }

    private void fail(Consumer<LinkResponse> callback, String why) {
        failed.add(() -> callback.accept(LinkResponse.newBuilder().setWhy(why).build()));
    }
}
