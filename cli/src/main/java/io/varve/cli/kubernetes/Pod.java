// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.kubernetes;

import com.fasterxml.jackson.databind.JsonNode;
import java.time.Instant;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The pod of one node, as the API server reported it. <i>Immutable.</i>
 *
 * @param version the resource version, which changes with the pod's status
 * @param revision the hash of the StatefulSet's template from which the pod was created
 * @param readySince null while the pod is not ready
 */
record Pod(
        int nodeId,
        String name,
        String uid,
        String version,
        String revision,
        State state,
        @Nullable Instant readySince) {

    private static final String CONTAINER = "varve";

    /** Matches CrashLoopBackOff, ImagePullBackOff, ErrImagePull, CreateContainerConfigError, InvalidImageName and their like. */
    private static final Pattern LASTING_REASONS = Pattern.compile("BackOff|Err|Invalid");

    enum State {
        /** The pod is being deleted, or has not been recreated yet. */
        ABSENT,
        /** The node stays without a process: the pod is not scheduled, its image cannot be pulled, or it keeps crashing. */
        STOPPED,
        /** The node has no process at this moment, as after a single crash or a reboot. */
        RESTARTING,
        RUNNING
    }

    static Pod absent(int nodeId, String name) {
        return new Pod(nodeId, name, "", "", "", State.ABSENT, null);
    }

    static Pod of(int nodeId, JsonNode pod) {
        JsonNode metadata = pod.path("metadata");
        String name = metadata.path("name").asText();
        if (metadata.hasNonNull("deletionTimestamp")) {
            return absent(nodeId, name);
        }
        Instant readySince = pod.at("/status/conditions")
                .valueStream()
                .filter(condition -> condition.path("type").asText().equals("Ready")
                        && condition.path("status").asText().equals("True"))
                .map(condition ->
                        Instant.parse(condition.path("lastTransitionTime").asText(Instant.EPOCH.toString())))
                .findFirst()
                .orElse(null);
        return new Pod(
                nodeId,
                name,
                metadata.path("uid").asText(),
                metadata.path("resourceVersion").asText(),
                metadata.at("/labels/controller-revision-hash").asText(),
                stateOf(pod),
                readySince);
    }

    /** A status that says nothing about the container counts as running, which is the careful reading. */
    private static State stateOf(JsonNode pod) {
        return pod.at("/status/containerStatuses")
                .valueStream()
                .filter(container -> container.path("name").asText().equals(CONTAINER))
                .map(container -> stateOfContainer(container.path("state")))
                .findFirst()
                .orElse(pod.at("/status/phase").asText().equals("Pending") ? State.STOPPED : State.RUNNING);
    }

    private static State stateOfContainer(JsonNode state) {
        if (LASTING_REASONS.matcher(state.at("/waiting/reason").asText()).find()) {
            return State.STOPPED;
        }
        return state.has("waiting") || state.has("terminated") ? State.RESTARTING : State.RUNNING;
    }

    boolean hasNoProcess() {
        return state == State.STOPPED || state == State.RESTARTING;
    }

    boolean isReady() {
        return readySince != null;
    }
}
