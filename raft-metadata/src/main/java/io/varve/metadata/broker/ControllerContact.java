// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.broker;

import io.varve.metadata.image.ControllerImage;
import java.util.List;
import java.util.OptionalLong;
import java.util.TreeMap;

/** Tracks the presumed active controller and a node's requests in flight to it. <i>Confined to the lifecycle's loop.</i> */
final class ControllerContact {

    /** A request in flight. */
    record Sent(int to, long sentNanos, boolean wantShutdown) {}

    private static final int REMEMBERED = 64;

    private final TreeMap<Long, Sent> sent = new TreeMap<>();
    private List<Integer> voters;
    private int target;
    private long lastRequest;
    private long epoch; // the highest seen
    private OptionalLong unansweredSince = OptionalLong.empty();

    ControllerContact(List<Integer> voters) {
        this.voters = checked(voters);
        this.target = voters.get(0);
    }

    private static List<Integer> checked(List<Integer> voters) {
        if (voters.isEmpty()) {
            throw new IllegalArgumentException("the list of voters is empty");
        }
        return List.copyOf(voters);
    }

    int target() {
        return target;
    }

    void replaceVoters(List<Integer> next) {
        voters = checked(next);
        if (!voters.contains(target)) {
            aim(voters.get(0));
        }
    }

    long send(long nowNanos, boolean wantShutdown) {
        sent.put(++lastRequest, new Sent(target, nowNanos, wantShutdown));
        if (sent.size() > REMEMBERED) {
            sent.pollFirstEntry();
        }
        if (unansweredSince.isEmpty()) {
            unansweredSince = OptionalLong.of(nowNanos);
        }
        return lastRequest;
    }

    boolean isNewest(long request) {
        return request == lastRequest && sent.containsKey(request);
    }

    /** Returns whether a request to the current target is unanswered. */
    boolean isAwaiting() {
        return unansweredSince.isPresent();
    }

    /** Returns whether anything was sent to the target and the target has not answered for this long. */
    boolean isSilent(long nowNanos, long silenceNanos) {
        return unansweredSince.isPresent() && nowNanos - unansweredSince.getAsLong() >= silenceNanos;
    }

    /** Removes and returns a request, or returns null if it is unknown or already answered. */
    @org.jspecify.annotations.Nullable
    Sent take(long request) {
        return sent.remove(request);
    }

    /** Forgets all requests, so that no late answer counts. */
    void forget() {
        sent.clear();
        unansweredSince = OptionalLong.empty();
    }

    /** Records a response and returns true, unless it comes from a deposed controller. */
    boolean accept(Sent request, long controllerEpoch) {
        if (controllerEpoch < epoch) {
            return false;
        }
        epoch = controllerEpoch;
        target = request.to();
        unansweredSince = OptionalLong.empty();
        return true;
    }

    /** Switches to the metadata's controller if its epoch is the newest seen. Returns whether the target changed. */
    boolean learn(ControllerImage controller) {
        if (controller.epoch() <= epoch) {
            return false;
        }
        epoch = controller.epoch();
        if (controller.nodeId() == target || !voters.contains(controller.nodeId())) {
            return false;
        }
        aim(controller.nodeId());
        return true;
    }

    /** Switches to the hinted node if it is another voter, and otherwise to the next voter. */
    void tryNext(int hint) {
        aim(voters.contains(hint) && hint != target ? hint : voters.get((voters.indexOf(target) + 1) % voters.size()));
    }

    private void aim(int node) {
        target = node;
        unansweredSince = OptionalLong.empty();
    }
}
