// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal.messages;

import io.varve.client.VarveClient;

/** The door to the messages behind a client's admin. <i>Thread-safe.</i> */
public interface AdminMessages {
    static AdminMessages of(VarveClient client) {
        return (AdminMessages) client.admin();
    }

    ClusterMessages clusterMessages();

    ConfigMessages configMessages();

    GroupMessages groupMessages();

    PlacementMessages placementMessages();

    AccessMessages securityMessages();

    TopicMessages topicMessages();
}
