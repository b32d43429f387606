// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.broker;

import io.varve.metadata.BrokerHeartbeat;
import io.varve.metadata.image.MetadataError;

/** An action that the caller of {@link BrokerLifecycle} must perform. <i>Immutable.</i> */
public sealed interface BrokerAction {

    /**
     * Send a registration to voter {@code to}, then call {@code onRegistered} or {@code onRefused} with the request
     * number.
     */
    record Register(long request, int to) implements BrokerAction {}

    /** Store the node epoch so that it survives a power loss, then call {@code onEpochStored}. */
    record StoreEpoch(long brokerEpoch) implements BrokerAction {}

    /**
     * Send the heartbeat on the stream to voter {@code to}, then call {@code onHeartbeatAnswered} or {@code onRefused}.
     */
    record SendHeartbeat(long request, int to, BrokerHeartbeat heartbeat) implements BrokerAction {}

    /** Tell the metadata follower that this node needs this index soon. */
    record WantMetadata(long index) implements BrokerAction {}

    /** The image shows this registration of the node as unfenced. */
    record Unfenced() implements BrokerAction {}

    /** The image shows the node as fenced or registered again, so it no longer leads its partitions. */
    record Fenced() implements BrokerAction {}

    /** The controller has not responded for most of a session. Only work that needs no lease may continue. */
    record Isolated() implements BrokerAction {}

    /** The controller is responding again. */
    record Connected() implements BrokerAction {}

    /**
     * Flush and close every log, write the clean-shutdown marker, and call {@code onMarked}. No log may be written
     * afterwards (P29).
     *
     * @param brokerEpoch the node epoch to store in the marker, or 0 to write no marker
     */
    record FlushAndMark(long brokerEpoch) implements BrokerAction {}

    /**
     * Exit the process, because a requested shutdown has finished.
     *
     * @param clean whether the clean-shutdown marker was written
     */
    record Exit(boolean clean) implements BrokerAction {}

    /** Stop the process because of an error. */
    record Stop(MetadataError why) implements BrokerAction {}
}
