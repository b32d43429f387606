// SPDX-License-Identifier: Apache-2.0
package io.varve.mqttcoordinator.link;

import io.varve.proto.internal.v1.LinkMessage;
import io.varve.proto.internal.v1.LinkResponse;

/** Answers one request, at most once. <i>Confined to the loop.</i> */
public record Responder(Peers peers, PeerProcess origin, long id) {
    public void ok(LinkResponse.Builder response) {
        send(response.setStatus(LinkResponse.Status.STATUS_OK));
    }

    public void ok() {
        ok(LinkResponse.newBuilder());
    }

    /** Answers a request that has changed nothing. While the link is congested, its sender must ask again for the messages (M11). */
    public void okUnlessCongested(LinkResponse.Builder response) {
        if (response.getMessagesCount() > 0 && peers.isCongested(origin.nodeId())) {
            retry("the link to the node is congested");
        } else {
            ok(response);
        }
    }

    public void retry(String why) {
        send(LinkResponse.newBuilder().setWhy(why));
    }

    public void refuse(String why) {
        send(LinkResponse.newBuilder()
                .setStatus(LinkResponse.Status.STATUS_REFUSED)
                .setWhy(why));
    }

    public void send(LinkResponse.Builder response) {
        if (id != 0) {
            peers.send(
                    origin.nodeId(),
                    LinkMessage.newBuilder().setResponse(response.setId(id).setIncarnation(origin.incarnation())));
        }
    }
}
