// SPDX-License-Identifier: Apache-2.0
package io.varve.kafka.wire;

import io.varve.metadata.image.FeatureRange;
import java.util.UUID;
import java.util.function.IntSupplier;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.message.ApiVersionsResponseData.ApiVersion;
import org.apache.kafka.common.message.ApiVersionsResponseData.ApiVersionCollection;
import org.apache.kafka.common.message.ApiVersionsResponseData.FinalizedFeatureKey;
import org.apache.kafka.common.message.ApiVersionsResponseData.SupportedFeatureKey;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ApiVersionsRequest;

/** Tells a client which requests this node serves, and which versions of transactions, share groups and Streams groups the cluster uses. */
public record ApiVersions(Apis apis, UUID clusterId, int nodeId, IntSupplier featureLevel)
        implements Handler<ApiVersionsRequestData> {
    private static final String TRANSACTION_VERSION = "transaction.version";
    private static final String SHARE_VERSION = "share.version";
    private static final String STREAMS_VERSION = "streams.version";
    private static final short V1 = 1;
    private static final short V2 = 2;

    /** Older clients cannot parse a supported feature whose lowest level is 0. */
    private static final short FIRST_VERSION_WITH_LEVEL_ZERO = 4;

    static ApiVersionsResponseData answer(Apis apis) {
        ApiVersionCollection keys = new ApiVersionCollection();
        apis.all()
                .forEach(api -> keys.add(new ApiVersion()
                        .setApiKey(api.key().id)
                        .setMinVersion(api.oldest())
                        .setMaxVersion(api.newest())));
        return new ApiVersionsResponseData().setApiKeys(keys);
    }

    @Override
    public void handle(Call call, ApiVersionsRequestData request) {
        if ((request.clusterId() == null) != (request.nodeId() == -1)) {
            throw Errors.INVALID_REQUEST.exception("a client must name both the cluster and the node, or neither");
        }
        if (!new ApiVersionsRequest(request, call.version()).isValid()) {
            throw Errors.INVALID_REQUEST.exception(
                    "client software \"%s\", version \"%s\": only letters, digits, - and . are allowed"
                            .formatted(request.clientSoftwareName(), request.clientSoftwareVersion()));
        }
        if (request.clusterId() != null
                && !(request.clusterId().equals(Ids.kafka(clusterId).toString()) && request.nodeId() == nodeId)) {
            // The address now belongs to another node or cluster, so the client must forget its metadata (KIP-1242).
            throw Errors.REBOOTSTRAP_REQUIRED.exception(
                    "the client expects node %d of cluster %s, but this is node %d of cluster %s"
                            .formatted(request.nodeId(), request.clusterId(), nodeId, Ids.kafka(clusterId)));
        }
        call.connection().setSoftware(request.clientSoftwareName(), request.clientSoftwareVersion());
        ApiVersionsResponseData response = answer(apis);
        if (call.version() >= FIRST_VERSION_WITH_LEVEL_ZERO) {
            response.supportedFeatures()
                    .add(new SupportedFeatureKey().setName(TRANSACTION_VERSION).setMaxVersion(V2));
            response.supportedFeatures()
                    .add(new SupportedFeatureKey().setName(SHARE_VERSION).setMaxVersion(V2));
            response.supportedFeatures()
                    .add(new SupportedFeatureKey().setName(STREAMS_VERSION).setMaxVersion(V1));
        }
        response.setFinalizedFeaturesEpoch(featureLevel.getAsInt());
        response.finalizedFeatures().add(finalized(TRANSACTION_VERSION, V2));
        response.finalizedFeatures().add(finalized(SHARE_VERSION, V2));
        if (featureLevel.getAsInt() >= FeatureRange.STREAMS_GROUPS) {
            response.finalizedFeatures().add(finalized(STREAMS_VERSION, V1));
        }
        call.answer(response);
    }

    private static FinalizedFeatureKey finalized(String name, short version) {
        return new FinalizedFeatureKey()
                .setName(name)
                .setMinVersionLevel(version)
                .setMaxVersionLevel(version);
    }
}
