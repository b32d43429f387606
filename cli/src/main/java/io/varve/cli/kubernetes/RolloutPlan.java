// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.kubernetes;

import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * Chooses the next step of a rollout from what Kubernetes and the cluster report. It keeps no state, so a rollout
 * continues wherever it was interrupted. <i>Immutable.</i>
 *
 * @param pods one for each replica of the set
 * @param allowDowntime see {@link ClusterState#costOfStopping}
 */
record RolloutPlan(StatefulSet set, List<Pod> pods, boolean allowDowntime, Instant now) {

    sealed interface Step {}

    /** Every pod has the current revision and is ready. */
    record Complete() implements Step {}

    record Wait(String reason) implements Step {}

    /** Deletes a pod whose node has no process, which costs nothing. */
    record Delete(Pod pod) implements Step {}

    /** Stops a running node through the disruption budget, so that a drain cannot stop another one at the same time. */
    record Evict(Pod pod) implements Step {}

    /** Drains a node, so that slow replicas rejoin the ISRs that cannot spare it yet (P54). */
    record Drain(Pod pod) implements Step {}

    /** @param cluster is asked only when a running node is to be stopped */
    Step next(Supplier<ClusterState> cluster) {
        if (!set.isObserved()) {
            return new Wait("Kubernetes has not processed the changed StatefulSet yet");
        }
        List<Pod> outdated = pods.stream()
                .filter(pod ->
                        pod.state() != Pod.State.ABSENT && !pod.revision().equals(set.revision()))
                .toList();
        List<Pod> unready = pods.stream().filter(pod -> !pod.isReady()).toList();
        Optional<Pod> repairable = repairable(unready, outdated);
        if (repairable.isPresent()) {
            return new Delete(repairable.get());
        }
        if (unready.isEmpty()) {
            return outdated.isEmpty() ? new Complete() : evictOneOf(outdated, cluster);
        }
        // A pod that is not ready may still vote and replicate, so the cluster decides about it too.
        return unready.size() == 1 && outdated.containsAll(unready)
                ? evictOneOf(unready, cluster)
                : new Wait("these pods are not ready: "
                        + String.join(", ", unready.stream().map(Pod::name).toList()));
    }

    /**
     * The new template may be what repairs a pod without a process, so such a pod does not wait for a healthy cluster. But the new template may also be
     * broken. While another pod that is not outdated is unready, only a pod that stays down is replaced; while such a pod has no process, none is.
     */
    private static Optional<Pod> repairable(List<Pod> unready, List<Pod> outdated) {
        List<Pod> replaced =
                unready.stream().filter(pod -> !outdated.contains(pod)).toList();
        if (replaced.stream().anyMatch(Pod::hasNoProcess)) {
            return Optional.empty();
        }
        return outdated.stream()
                .filter(pod -> replaced.isEmpty() ? pod.hasNoProcess() : pod.state() == Pod.State.STOPPED)
                .findFirst();
    }

    private Step evictOneOf(List<Pod> candidates, Supplier<ClusterState> cluster) {
        if (pods.size() == 1) {
            return new Evict(candidates.get(0)); // A single node cannot be replaced without an interruption.
        }
        for (Pod pod : pods) {
            Instant since = pod.readySince();
            if (since != null && since.plus(set.minReady()).isAfter(now)) {
                return new Wait("%s has been ready for less than minReadySeconds (%d)"
                        .formatted(pod.name(), set.minReady().toSeconds()));
            }
        }
        ClusterState state = cluster.get();
        // The controller is last, so that it hands over only once.
        List<Pod> ordered = candidates.stream()
                .sorted(Comparator.comparing(
                                (Pod pod) -> pod.nodeId() == state.quorum().getLeader())
                        .thenComparing(Pod::nodeId, Comparator.reverseOrder()))
                .toList();
        for (Pod pod : ordered) {
            if (state.costOfStopping(pod.nodeId(), allowDowntime).isEmpty()) {
                return new Evict(pod);
            }
        }
        if (state.needsDrain(ordered.get(0).nodeId())) {
            return new Drain(ordered.get(0));
        }
        return new Wait(
                state.costOfStopping(ordered.get(0).nodeId(), allowDowntime).orElseThrow());
    }
}
